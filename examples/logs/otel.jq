# Converts spans of OpenTelemetry to one line for each request. It reads OTLP's JSON, the output of the console exporters
# for Go and Python, and spans whose attributes are plain fields. Change the names in "request" to your own attributes.

# stop ends the conversion with a message. It first skips the rest of the input, because jq 1.6 would go on to convert
# that, and a part of a history can pass when the whole would fail.
def skip_rest: try (inputs | empty) catch skip_rest;
def stop($message): skip_rest, ("otel.jq: \($message)\n" | halt_error);

# An attribute is {key, value} in OTLP. Go prints {Key, Value} or, in later versions, {NAME: VALUE}.
def otlp_value: if has("arrayValue") then [.arrayValue.values[]? | otlp_value] else first(.[], null) end;
def plain_attributes:
  if type == "array" then
    map(if has("key") and has("value") then {(.key): (.value | otlp_value)}
        elif has("Key") and has("Value") then {(.Key): .Value.Value}
        else . end)
    | add
  else . end
  | . // {};

# spans gives the spans in one JSON value. Each has its attributes and those of its resource as plain fields.
def spans:
  if has("resourceSpans") then
    .resourceSpans[]
    | (.resource.attributes | plain_attributes) as $resource
    | .scopeSpans[]?.spans[]?
    | $resource + . + (.attributes | plain_attributes)
  else
    (.Resource // .resource.attributes | plain_attributes) + . + (.Attributes // .attributes | plain_attributes)
  end;

def joined($separator): map(values | tostring) | if length > 0 then join($separator) else null end;

# The conventions for gRPC have renamed the attribute twice, and replaced its number by a name.
def is_grpc_not_found: any(.["rpc.status_code", "rpc.response.status_code", "rpc.grpc.status_code"]; tostring | IN("5", "NOT_FOUND"));

# span_error describes the error of a span, and is null if there was none.
def span_error:
  (.Status // .status | if type == "object" then . else {code: .} end) as $status
  | if is_grpc_not_found then "NOT_FOUND" # which is no error in the span of a server
    elif ($status | .code // .Code // .status_code | tostring | test("^2$|error$"; "i")) or .error != null then
      first(.error, ($status | .message, .Description, .description), .["error.type"], "error" | select(. and . != ""))
    else null end;

# A span of gRPC is named package.Service/Method, or package.Service.Method by some libraries.
def without_service: sub("^/?([A-Za-z_][A-Za-z0-9_]*[./])+(?<method>[A-Za-z_][A-Za-z0-9_]*)$"; .method);

def request:
  (.SpanKind // .kind | tostring | test("^2$|server$"; "i")) as $is_server
  | (.["service.instance.id"] // ([.["host.name"], .["process.pid"]] | joined("/"))) as $process
  | ([.["thread.name"], .["thread.id"]] | joined("#")) as $thread
  | {
      op: (.["db.operation.name"] // .["db.operation"] // .name // .Name // "" | ltrimstr("HTTP ") | without_service),
      key: (.["app.key"] | tostring),
      value: .["app.value"],
      # A process alone is no client, since its threads do not wait for each other. Nor is the thread of a server.
      client: (if $thread == null or $is_server then null else [.["service.name"], $process, $thread] | joined("/") end),
      server: ([.["server.address"] // .["net.peer.name"], .["server.port"] // .["net.peer.port"]] | joined(":")),
      start: (.startTimeUnixNano // .start_time // .StartTime),
      end: (.endTimeUnixNano // .end_time // .EndTime),
      code: (.["http.response.status_code"] // .["http.status_code"] | if . then tonumber else . end),
      error: span_error,
      is_http: (has("http.request.method") or has("http.method")),
      is_server: $is_server,
      trace: (.traceId // .context.trace_id // .SpanContext.TraceID),
      id: (.spanId // .context.span_id // .SpanContext.SpanID),
      parent: (.parentSpanId // .parent_id // .Parent.SpanID)
    }
  | .is_read = (.op | test("^(h?get|read|select|find|fetch|load|lookup|query)"; "i"))
  | .is_write = (.op | test("^(h?set|write|put|post|patch|insert|update|upsert|replace|save|store)"; "i"));

def describe: "the span \(.op | tojson) for the key \(.key | tojson) that starts at \(.start)";
def set_of(item): map({key: (item | tojson), value: true}) | from_entries;

# The same 1 may be a number in the span of a write, and a string in that of a read.
def with_values_of_one_type:
  (.[] | select(any(.value | .. | numbers; fabs >= 9007199254740992))
   | stop("jq may round the app.value of \(describe); record such large numbers as strings")),
  if any(.[].value | ..; type == "string") then
    map(.value |= walk(if type == "number" then . + 0 | tostring elif type == "boolean" then tostring else . end))
  else . end;

# The next three steps leave one span for each request. A write that counted twice could explain a stale read.

# If both sides traced a request, the client's span counts.
def without_server_spans:
  (map(select(.is_server | not)) | set_of([.trace, .key])) as $traced_by_client
  | if $traced_by_client == {} then .
    else map(
      if .is_server | not then .
      elif $traced_by_client[[.trace, .key] | tojson] then empty
      else stop("\(describe) is a server's, and no client span in its trace has that key; set app.key in the spans of all clients, and leave out those of servers")
      end)
    end;

# If a span only wraps another for the same request, the inner one counts, because it has the response.
def without_wrappers:
  set_of([.trace, .parent, .key, .is_read, .value]) as $inner
  | map(select(.id != null and $inner[[.trace, .id, .key, .is_read, .value] | tojson] | not));

# Each hop of a redirect has its own span. A write that got 307 or 308 did not happen, but a server may send 301, 302
# or 303 before or after it writes. Such a hop stays unless the write was sent again, and stalemate asks if it matters.
def without_redirects:
  def is_redirect: .code | IN(301, 302, 303, 307, 308);
  (map(select(.is_write and (is_redirect | not))) | set_of([.key, .value])) as $sent_again
  | map(select(is_redirect and (.is_read or .code >= 307 or $sent_again[[.key, .value] | tojson]) | not));

# A span has the status Error after a 404 too, so the code of HTTP comes first. Other protocols may also report a missing
# key as an error, so stalemate gets the text of a read's error.
def outcome:
  if .is_read and (.code | IN(404, 410)) then {status: 404}
  elif .code != null and .code >= 400 then {status: .code}
  elif .error != null then (if .is_read and .code == null and (.is_http | not) then {error} else {status: "unknown"} end)
  elif .is_read and .code == 304 then {status: "ok"} # the server confirmed the client's copy
  else {status: (.code // "ok")}
  end;

def require_value:
  if .value != null then .
  elif .is_write then stop("\(describe) has no app.value; set it before the write is sent")
  elif .is_read and (outcome.status | IN("ok", 200, 203, 206)) then
    stop("\(describe) succeeded, but has no app.value; set it to what the read returned, or to \"\" if the key has no value")
  else . end;

# Nothing is printed until all of the input has been converted.
try (
  [(., inputs) | objects | spans | select(.["app.key"] != null) | request]
  | if length == 0 then stop("no span has the attribute app.key; give each client span app.key and app.value") else . end
  | with_values_of_one_type
  | without_server_spans
  | without_wrappers
  | without_redirects
  | if length == 0 then stop("every span with app.key is a redirect; let the client follow redirects") else . end
  | map(require_value | {op, key, value, client, server, start, "end": .end} + outcome | with_entries(select(.value != null)))
) catch stop("cannot read the spans: \(.)")
| .[]
