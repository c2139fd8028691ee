#!/usr/bin/env bash
# A client of a key-value database; it needs curl. Each line of standard input is one operation:
#   {"id":1,"type":"invoke","f":"write","key":"s1-k0","value":7}
# Send it back with its type changed:
#   ok    it happened; for a read, "value" is what was read (null: no such key)
#   fail  it certainly did not happen
#   info  the outcome is unknown
# Do not try again: a write that is sent twice looks like a bug of the database. Where this
# program ends, the operation counts as info, and the program is started again.
set -e
# After these, nothing has happened. After any other error, a write may still take effect.
refusals="307 308 400 401 403 404 405 409 412 421 429"
while read -r line; do
  [[ $line =~ \"f\":\"([a-z]*)\",\"key\":\"([^\"]*)\",\"value\":([^,}]*) ]]
  f=${BASH_REMATCH[1]} key=${BASH_REMATCH[2]} value=${BASH_REMATCH[3]}
  if [ "$f" = read ]; then
    answer=$(curl -sS -w '%{http_code}' "http://$1/$key")
  else
    answer=$(curl -sS -w '%{http_code}' -X PUT -d "$value" "http://$1/$key")
  fi
  status=${answer: -3}
  body=$(printf %s "${answer%???}")   # without a final line break
  type=ok
  case "$f $status" in
    "read 404") ;;   # no such key
    "read "20[014]) line=${line/\"value\":null/\"value\":${body:-null}} ;;
    "write "20[014]) ;;
    *)
      if [[ $refusals = *$status* ]]; then type=fail; else type=info; fi
      line="${line%?},\"error\":\"status $status\"}" ;;
  esac
  echo "${line/invoke/$type}"
done
