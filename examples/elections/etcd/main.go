// Command scheduler runs a job ten times a second while it leads an election of etcd's package concurrency.
package main

import (
	"context"
	"flag"
	"log"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

var (
	endpoints = flag.String("etcd", "localhost:2379", "members of etcd, separated by commas")
	ttl       = flag.Int("ttl", 60, "seconds for which a session outlasts its last renewal; 60 is the library's default")
	unsafe    = flag.Bool("unsafe", false, "work without a token, and lead until etcd says that another does")
)

func main() {
	flag.Parse()
	log.SetFlags(log.Lmicroseconds)
	client, err := clientv3.New(clientv3.Config{Endpoints: strings.Split(*endpoints, ",")})
	if err != nil {
		log.Fatal(err)
	}
	for {
		if err := campaignAndWork(client); err != nil {
			log.Print(err)
			time.Sleep(time.Second)
		}
	}
}

// campaignAndWork waits for the lead, and works until that is lost.
func campaignAndWork(client *clientv3.Client) error {
	session, err := concurrency.NewSession(client, concurrency.WithTTL(*ttl))
	if err != nil {
		return err
	}
	defer session.Close()
	election := concurrency.NewElection(session, "/scheduler")
	if err := election.Campaign(session.Ctx(), ""); err != nil {
		return err
	}
	log.Print("became leader")
	defer log.Print("lost leadership")
	lost := session.Done()
	if *unsafe {
		lost = whenReplaced(election)
	}
	for {
		if *unsafe {
			log.Print("ran a job")
		} else {
			log.Print("ran a job with token ", election.Rev())
		}
		select {
		case <-lost:
			return nil
		case <-time.After(100 * time.Millisecond):
		}
	}
}

// whenReplaced watches for another leader. An instance that is cut off sees none.
func whenReplaced(election *concurrency.Election) <-chan struct{} {
	ctx, replaced := context.WithCancel(context.Background())
	go func() {
		defer replaced()
		for leader := range election.Observe(ctx) {
			if string(leader.Kvs[0].Key) != election.Key() {
				return
			}
		}
	}()
	return ctx.Done()
}
