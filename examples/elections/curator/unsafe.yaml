name: curator-unsafe
store: zookeeper
setup: mvn -q dependency:copy-dependencies && javac -cp 'target/dependency/*' -d target Scheduler.java
instances: 3
command: java -cp 'target:target/dependency/*' Scheduler ${store} -unsafe
leads: became leader
resigns: lost leadership
works: ran a job
