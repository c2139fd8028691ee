package experiment

import "testing"

func TestAStartCommandWithASecretIsRefused(t *testing.T) {
	for command, isRefused := range map[string]bool{
		"DB_PASSWORD=hunter22 /opt/start":                        true,
		"/opt/start --password hunter22":                         true,
		"sudo -u zookeeper /opt/zookeeper/bin/zkServer.sh start": false,
		`/opt/start --password "$(cat /etc/password)"`:           false,
		"sudo supervisorctl start kafka":                         false,
		"cd kafka_2.13-3.9.2 && KAFKA_HEAP_OPTS=-Xmx1G bin/kafka-server-start.sh -daemon config/server.properties":                                 false,
		"nohup java -Xmx256m -cp '/opt/apache-zookeeper-3.9.3-bin/lib/*' org.apache.zookeeper.server.quorum.QuorumPeerMain zoo.cfg >zk.out 2>&1 &": false,
		"etcd --name $(hostname) --data-dir /var/lib/etcd":                                                                                         false,
	} {
		x := New(Named("zookeeper"))
		x.SSH = "zk1,zk2,zk3"
		x.StartCommand = command
		if _, err := x.chosenPlace(); (err != nil) != isRefused {
			t.Errorf("%s: %v", command, err)
		}
	}
}
