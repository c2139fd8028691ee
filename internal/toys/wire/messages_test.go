package wire

import (
	"encoding/binary"
	"math/rand/v2"
	"reflect"
	"runtime"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/kraft/epochlog"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

var testCluster = Cluster{ID: "stalemate", Quorum: true, Addresses: map[node.ID]string{
	"b1": "127.0.0.1:9092", "b2": "127.0.0.1:9093", "b3": "[::1]:9094", "c1": "127.0.0.1:9190", "c2": "127.0.0.1:9191",
}}

// aMessage returns a random message of a kind, with small and large numbers and short
// lists.
func aMessage(kind reflect.Type, r *rand.Rand) node.Message {
	m := reflect.New(kind)
	fill(m.Elem(), r)
	return m.Interface()
}

func fill(v reflect.Value, r *rand.Rand) {
	n := int64(r.IntN(6)) - 1
	if r.IntN(5) == 0 {
		n = int64(r.Uint64())
	}
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Field(i).CanSet() {
				fill(v.Field(i), r)
			}
		}
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(v.Elem(), r)
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), r.IntN(4), 4))
		for i := range v.Len() {
			fill(v.Index(i), r)
		}
	case reflect.String:
		v.SetString([]string{"", "b1", "b2", "c1", "c3", "t", "broker", "NOT_CONTROLLER"}[r.IntN(8)])
	case reflect.Bool:
		v.SetBool(n > 0)
	case reflect.Int, reflect.Int32, reflect.Int64:
		v.SetInt(n)
	case reflect.Uint8, reflect.Uint64:
		v.SetUint(uint64(n))
	default:
		panic("a message with a " + v.Type().String())
	}
}

// TestEveryMessageArrivesAsItWasSent encodes and decodes each kind of message.
func TestEveryMessageArrivesAsItWasSent(t *testing.T) {
	p, r := New(testCluster), rand.New(rand.NewPCG(1, 2))
	same := cmp.Options{cmpopts.IgnoreUnexported(epochlog.Batch{})}
	for name, kind := range messages {
		for range 200 {
			m := aMessage(kind, r)
			frame, err := p.AppendRequest([]byte("before"), 7, "b1", m)
			if err != nil {
				t.Fatal(err)
			}
			frame = frame[len("before"):]
			if n := binary.BigEndian.Uint32(frame); int(n) != len(frame)-4 {
				t.Fatalf("%s: length %d of %d bytes", name, n, len(frame)-4)
			}
			got, err := p.ParseRequest(frame[4:])
			if err != nil || got.ID != 7 || got.From != "b1" {
				t.Fatalf("%s: %+v, %v", name, got, err)
			}
			answer, err := p.AppendResponse(nil, got, m)
			if err != nil {
				t.Fatal(err)
			}
			if id, err := p.ResponseID(answer[4:]); id != 7 || err != nil {
				t.Fatalf("%s: answers request %d, %v", name, id, err)
			}
			back, err := p.ParseResponse(answer[4:])
			if d := cmp.Diff(m, got.Message, same) + cmp.Diff(m, back, same); err != nil || d != "" {
				t.Fatalf("%s: %v\n%s", name, err, d)
			}
		}
	}
	if _, err := p.AppendRequest(nil, 1, "b1", &Several{}); err == nil {
		t.Error("what is no message of nodes travels")
	}
}

// FuzzFrames parses arbitrary bytes as a request and as an answer.
func FuzzFrames(f *testing.F) {
	p, random := New(testCluster), rand.New(rand.NewPCG(1, 2))
	for _, kind := range messages {
		frame, err := p.AppendRequest(nil, 1, "b1", aMessage(kind, random))
		if err != nil {
			f.Fatal(err)
		}
		f.Add(frame[4:])
	}
	for _, k := range p.keys {
		for v := k.MinVersion; v <= k.MaxVersion; v++ {
			q := kmsg.RequestForKey(k.ApiKey)
			q.SetVersion(v)
			f.Add(kmsg.NewRequestFormatter(kmsg.FormatterClientID("rdkafka")).AppendRequest(nil, q, 7)[4:])
		}
	}
	f.Fuzz(func(t *testing.T, frame []byte) {
		r, err := p.ParseRequest(frame)
		if answered := r.Answer != nil; answered && r.Message != nil || (err == nil) != (answered || r.Message != nil) {
			t.Fatalf("expected a message, an answer or an error: %+v, %v", r, err)
		}
		if _, err := p.ResponseID(frame); err != nil {
			return
		}
		if m, err := p.ParseResponse(frame); (m == nil) == (err == nil) {
			t.Fatalf("expected an answer or an error: %+v, %v", m, err)
		}
	})
}

// perByte is how much memory a byte of a request may need when it is decoded.
const perByte = 128

// TestDecodingTakesLimitedMemory decodes requests that claim to have lists of the
// maximum length.
func TestDecodingTakesLimitedMemory(t *testing.T) {
	p := New(testCluster)
	q := kmsg.NewPtrMetadataRequest()
	frame := kmsg.NewRequestFormatter().AppendRequest(nil, q, 7)[4:]
	frame = binary.BigEndian.AppendUint32(frame[:10], maxRequest-14)
	frame = append(frame, make([]byte, maxRequest-len(frame))...)
	plain, err := p.AppendRequest(nil, 1, "x1", &protocol.MetadataRequest{})
	if err != nil {
		t.Fatal(err)
	}
	plain = append(plain[4:len(plain)-len("{}")], "push.UpdateMetadataRequest\n"+`{"Partitions":[`+strings.Repeat("{},", maxRequest/3-100)+`{}]}`...)
	for name, frame := range map[string][]byte{"Kafka's": frame, "ours": plain} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := p.ParseRequest(frame)
		runtime.ReadMemStats(&after)
		if took := after.TotalAlloc - before.TotalAlloc; took > 4*perByte*maxRequest {
			t.Errorf("%s: %d MiB for %d bytes (%v)", name, took>>20, len(frame), err)
		}
	}
}
