package kafka

import (
	"errors"
	"strconv"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestAForwardedAnswerIsNoClaimToBeTheController(t *testing.T) {
	for _, migrates := range []bool{false, true} {
		b := &broker{to: "b1", timeout: time.Minute, requests: servedBy(t, func(q kmsg.Request) kmsg.Response {
			if configs, ok := q.(*kmsg.DescribeConfigsRequest); ok && configs.Resources[0].ResourceName == "1" {
				return &kmsg.DescribeConfigsResponse{Resources: []kmsg.DescribeConfigsResponseResource{{
					Configs: []kmsg.DescribeConfigsResponseResourceConfig{{Name: "zookeeper.metadata.migration.enable", Value: new(strconv.FormatBool(migrates))}},
				}}}
			}
			return &kmsg.CreateTopicsResponse{Topics: []kmsg.CreateTopicsResponseTopic{{ErrorCode: kerr.InvalidRequest.Code}}}
		})}
		roles, err := b.queryControllerRole(t.Context())
		if claims := len(roles) == 1 && roles[0].Leads; claims == migrates || errors.Is(err, errors.ErrUnsupported) != migrates {
			t.Errorf("with a migration: %v; got %v, %v", migrates, roles, err)
		}
	}
}
