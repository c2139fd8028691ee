# The instances use your kubeconfig. Put the address of its API server under store: kubectl cluster-info shows it.
name: leaderelection-unsafe
store: 127.0.0.1:6443
setup: go build -o scheduler . && kubectl delete lease/stalemate-scheduler --namespace default --ignore-not-found
instances: 3
command: ./scheduler -server https://${store} -unsafe
leads: became leader
resigns: lost leadership
works: ran a job
