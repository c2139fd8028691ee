name: leaderelection-in-pods
pods: deployment/scheduler
store: kubernetes
leads: became leader
resigns: lost leadership
works: ran a job
