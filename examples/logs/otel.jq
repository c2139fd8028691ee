# Converts spans of OpenTelemetry to one line for each request. It reads OTLP's JSON, the output of Python's console
# exporter, and spans whose attributes are plain fields. Change the names in the last part to your own attributes.
def plain_attributes:
  if type == "array" then map({key, value: first(.value[], null)}) | from_entries else . // {} end;

# A span without a status has succeeded. One with an error may or may not have taken effect.
def outcome:
  (.status | if type == "object" then .code // .status_code else . end | tostring) as $code
  | if ($code == "2" or ($code | endswith("ERROR"))) or .error != null then "unknown" else "ok" end;

(if has("resourceSpans") then .resourceSpans[].scopeSpans[].spans[] else . end)
| . + (.attributes | plain_attributes)
| select(.["app.key"] != null)
| {
    op: (.["db.operation.name"] // .name),
    key: .["app.key"],
    value: .["app.value"],
    client: .["thread.name"],
    server: .["server.address"],
    start: (.startTimeUnixNano // .start_time),
    end: (.endTimeUnixNano // .end_time),
    status: outcome
  }
| with_entries(select(.value != null))
