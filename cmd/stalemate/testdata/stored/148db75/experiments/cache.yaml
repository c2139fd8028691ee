# An HTTP service with a cache. Needs python3.
#
#   stalemate run cache.yaml          the cache is right
#   BUG=1 stalemate run cache.yaml    it is not, and this finds out
name: cache
processes:
  web: python3 service.py ${port}
client:
  read: GET /${key}
  write: PUT /${key}
reads:
  get: linearizable
clients: 4
rate: 200
time: 8s
