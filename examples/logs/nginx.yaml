# For stalemate check --mapping. It reads nginx's access log, in which each URL is a key and its ETag is the value. Add
# the duration and the ETag to the usual format:
#   log_format etags '$remote_addr - $remote_user [$time_local] "$request" $status $body_bytes_sent '
#                    '"$http_referer" "$http_user_agent" rt=$request_time etag=$sent_http_etag';
#
# The server must send the new ETag in its response to a PUT. $time_local has only seconds, so a read that is stale by
# less than that may go unnoticed.
pattern:
  - '^\S+ \S+ \S+ \[(?P<end>[^\]]+)\] "(?P<op>\w+) (?P<key>[^\s?]+)[^"]*" (?P<status>\d+) .* rt=(?P<duration>\S+) etag=(?:-|(?P<value>\S+))$'
duration-unit: s
