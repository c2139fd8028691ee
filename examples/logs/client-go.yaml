# For stalemate check --mapping. It reads the leader election of Kubernetes's client-go, as klog or a logger for JSON
# writes it. Collect the lines of all pods, as with: kubectl logs --prefix --tail=-1 -l app=NAME
#
# A leader that is killed, or that releases its lease on shutdown, logs no loss. The log then cannot show whether it
# still led when the next one took over, so such a takeover does not pass. To settle it, append a line with the time at
# which the pod ended:
#   [pod/NAME/manager] I0104 11:04:10.000000 pod stopped lock="NAMESPACE/LEASE"
# Such a line is needed if a pod is restarted and leads again, since it would seem to have led all the time.
pattern:
  # Newer versions name the lease in a field lock, and older ones in the sentence.
  - '[Ss]uccessfully (?P<event>acquired|recovered) lease(?: (?P<lock>\S+))?'
  - '[Ff]ailed to (?P<event>renew) lease(?: (?P<lock>[^\s:]+):.*)?'
  - '^pod (?P<event>stopped)'
  # All other lines are left out, also those of the application.
  - '.'
function: {acquired: leads, recovered: leads, renew: resigns, stopped: crashed}
ignore: [err, level]
