# Converts the output of k6 run --out json=FILE to one line for each request. It takes the points of the metric
# kv_request, which k6.js records. The tags of k6's own metrics are set before the response arrives, so they cannot hold
# what a read returned.

# stop ends the conversion with a message. It first skips the rest of the input, because jq 1.6 would go on to convert
# that, and a part of a history can pass when the whole would fail.
def skip_rest: try (inputs | empty) catch skip_rest;
def stop($message): skip_rest, ("k6.jq: \($message)\n" | halt_error);

def is_read: .method | test("^(get|read)"; "i");
def is_write: .method | test("^(put|post|patch|set|write)"; "i");

def require_tags($time):
  (first(("method", "key", "status") as $tag | select(.[$tag] == null) | $tag)
   // if .value == null and (is_write or (is_read and (.status | IN("200", "203", "206", "304")))) then "value" else null end
  ) as $missing
  | if $missing then stop("the point of kv_request at \($time) lacks the tag \($missing); record it as k6.js does") else . end;

# k6 reports the status 0 if no complete response arrived.
def outcome:
  if .status == "0" then "unknown"
  elif is_read and .status == "410" then 404
  elif is_read and .status == "304" then 200 # the server confirmed the client's copy
  else .status | tonumber
  end;

def request:
  . as $point
  | .tags
  | require_tags($point.time)
  # A request that ended with a redirect has no result. After 307 or 308, a write did not happen.
  | select((.status | IN("307", "308")) or (is_read and (.status | IN("301", "302", "303"))) | not)
  | {client: .vu, op: .method, key, value}
    # k6 stamps a point when it is recorded, which on a busy machine can be well after the response.
    + if .start_ms then {start_ms: (.start_ms | tonumber)} else {end: $point.time} end
    + {
      duration_ms: $point.value,
      server: ((.url // "" | capture("://([^/?#]*@)?(?<host>[^/?#]+)").host) // null),
      status: outcome
    }
  | with_entries(select(.value != null and .value != ""));

# Nothing is printed until all of the input has been converted.
try (
  [(., inputs) | objects | select(.type == "Point" and .metric == "kv_request") | .data]
  | if length == 0 then stop("found no point of the metric kv_request; record each request as k6.js does") else . end
  | map(request)
  | if length == 0 then stop("every request ended with a redirect; follow redirects as k6.js does") else . end
) catch stop("cannot read the output of k6: \(.)")
| .[]
