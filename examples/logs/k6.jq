# Converts the output of k6 run --out json=FILE to one line for each request.
# It takes the points that have the tag key. k6 stamps each of them when the response has arrived.
select(.type == "Point" and (.metric == "kv_request" or .metric == "http_req_duration") and .data.tags.key != null)
| .data as $point
| $point.tags
| {
    client: .vu,
    op: .method,
    key,
    value,
    end: $point.time,
    duration_ms: $point.value,
    server: ((.url // "" | capture("://(?<host>[^/]+)").host) // null),
    status: (if .status == "0" then "unknown" else .status | tonumber end),
    error
  }
| with_entries(select(.value != null and .value != ""))
