# Converts the output of k6 run --out json=FILE to one line for each request.
# k6 stamps a point when the response has arrived. Its duration leaves out the time for connecting.
select(.type == "Point" and .metric == "http_req_duration" and .data.tags.key != null)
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
| with_entries(select(.value != null))
