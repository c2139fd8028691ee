name: concurrency-in-containers
compose: docker-compose.yml
instances: [a1, a2, a3]
store: {etcd: [e1, e2, e3]}
leads: became leader
resigns: lost leadership
works: ran a job with token (\d+)
