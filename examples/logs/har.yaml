# For stalemate check --mapping. It reads a HAR file, in which each URL is a key and its ETag is the value. A PUT with
# If-Match is a compare-and-set. The mapping names the headers by their position, so first remove all others:
#   jq '(.log.entries[] | .request, .response).headers |= map(select(.name | test("^(etag|if-match)$"; "i")))' all.har
field:
  list: log.entries
  call: startedDateTime
  duration: time
  f: request.method
  key: request.url
  outcome: response.status
  value: response.headers.0.value
  condition: request.headers.0.value
duration-unit: ms
ignore: [request.headers, response.headers, response.content, response.statusText, response.headersSize, response.bodySize, response.redirectURL, timings, cache]
