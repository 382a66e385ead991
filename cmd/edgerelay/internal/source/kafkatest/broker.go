// Package kafkatest starts a real Kafka broker on loopback for tests. Run testdata/kafka/install first.
package kafkatest

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/omnisales/edgerelay/cluster/testcheck"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
)

// Password is the password of the users shop, who may do everything, and guest, who may do only what Allow adds.
const Password = "s3cret/+?#@:pw"

// timeout is how long a test waits for the broker. Only a failing test waits that long.
const timeout = 2 * time.Minute

// Broker is a Kafka cluster of one process, which is also its controller.
type Broker struct {
	// The addresses of its listeners.
	Plain     string
	SASL      string // requires a password
	TLSSASL   string // requires TLS, and a password or a token of a Provider
	MutualTLS string // requires a client certificate
	Misnamed  string // advertises an address on which nothing listens

	// Files with a certificate for 127.0.0.1 and its key. It is the broker's, the client's and their CA.
	Cert, Key string

	*kgo.Client // connected to Plain
	dir         string
	controller  string
	process     *exec.Cmd
}

const properties = `process.roles=broker,controller
node.id=1
log.dirs={dir}/data
controller.quorum.voters=1@{0}
controller.listener.names=CONTROLLER
inter.broker.listener.name=PLAINTEXT
listeners=CONTROLLER://{0},PLAINTEXT://{1},SASL_PLAINTEXT://{2},SASL_SSL://{3},SSL://{4},MISNAMED://{5}
advertised.listeners=PLAINTEXT://{1},SASL_PLAINTEXT://{2},SASL_SSL://{3},SSL://{4},MISNAMED://{6}
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,\
  SASL_SSL:SASL_SSL,SSL:SSL,MISNAMED:PLAINTEXT
ssl.keystore.type=PEM
ssl.keystore.location={dir}/both.pem
ssl.truststore.type=PEM
ssl.truststore.location={dir}/cert.pem
listener.name.ssl.ssl.client.auth=required
listener.name.sasl_plaintext.sasl.enabled.mechanisms=SCRAM-SHA-256
listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config={scram}
listener.name.sasl_ssl.sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER
listener.name.sasl_ssl.oauthbearer.connections.max.reauth.ms=3600000
listener.name.sasl_ssl.oauthbearer.sasl.jaas.config=\
  org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required \
  unsecuredLoginStringClaim_sub="broker" unsecuredValidatorRequiredScope="kafka";
listener.name.sasl_ssl.scram-sha-256.sasl.jaas.config={scram}
listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config={scram}
listener.name.sasl_ssl.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required \
  user_shop="{password}" user_guest="{password}";
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:ANONYMOUS;User:shop;User:CN=shop
auto.create.topics.enable=true
offsets.topic.replication.factor=1
offsets.topic.num.partitions=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
transaction.state.log.num.partitions=1
group.initial.rebalance.delay.ms=0
broker.heartbeat.interval.ms=500
broker.session.timeout.ms=3000
log.cleaner.dedupe.buffer.size=2097152
log.index.size.max.bytes=65536
`

// Start starts a broker. It stops when the test ends.
func Start(t testing.TB) *Broker {
	t.Helper()
	return StartAdvertising(t, "")
}

// StartAdvertising does the same as Start. Unless the address is "", the listener Misnamed advertises it.
func StartAdvertising(t testing.TB, address string) *Broker {
	t.Helper()
	at, err := child.FreeAddresses(7)
	testcheck.NoError(t, err)
	at[6] = cmp.Or(address, at[6])

	b := &Broker{Plain: at[1], SASL: at[2], TLSSASL: at[3], MutualTLS: at[4], Misnamed: at[5], dir: t.TempDir()}
	b.controller = at[0]
	b.Cert, b.Key = WriteCertificate(t, b.dir)
	pairs := []string{"{dir}", b.dir, "{password}", Password,
		"{scram}", "org.apache.kafka.common.security.scram.ScramLoginModule required;"}
	for i, address := range at {
		pairs = append(pairs, fmt.Sprintf("{%d}", i), address)
	}
	b.start(t, strings.NewReplacer(pairs...).Replace(properties))
	return b
}

const secondProperties = `process.roles=broker
node.id=2
log.dirs=%s/data
controller.quorum.voters=1@%s
controller.listener.names=CONTROLLER
listeners=PLAINTEXT://%s
broker.heartbeat.interval.ms=500
log.cleaner.dedupe.buffer.size=2097152
log.index.size.max.bytes=65536
`

// AddBroker starts a second broker of the cluster, with the id 2 and only the listener Plain.
func (b *Broker) AddBroker(t testing.TB) *Broker {
	t.Helper()
	at, err := child.FreeAddresses(1)
	testcheck.NoError(t, err)

	second := &Broker{Plain: at[0], dir: t.TempDir()}
	second.start(t, fmt.Sprintf(secondProperties, second.dir, b.controller, second.Plain))
	return second
}

func (b *Broker) start(t testing.TB, properties string) {
	t.Helper()
	config := write(t, b.dir, "server.properties", []byte(properties))
	format := java(t, "kafka.tools.StorageTool", "format", "--config", config,
		"--cluster-id", "ZWRnZXJlbGF5LWthZmthMQ",
		"--add-scram", "SCRAM-SHA-256=[name=shop,password="+Password+"]",
		"--add-scram", "SCRAM-SHA-512=[name=shop,password="+Password+"]")
	if out, err := format.CombinedOutput(); err != nil {
		t.Fatalf("format Kafka's directory (did testdata/kafka/install run?): %v\n%s", err, out)
	}
	b.Client = b.Connect(t)
	t.Cleanup(b.Kill)
	b.Restart(t)
}

func java(t testing.TB, args ...string) *exec.Cmd {
	t.Helper()
	goMod, err := exec.Command("go", "env", "GOMOD").Output()
	testcheck.NoError(t, err)

	libs := filepath.Join(filepath.Dir(string(goMod)), "testdata/kafka/libs/*")
	return exec.Command("java", append([]string{"-Xmx384m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1",
		"-XX:-UsePerfData", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-cp", libs}, args...)...)
}

// Restart starts the broker after Kill, and waits until it answers.
func (b *Broker) Restart(t testing.TB) {
	t.Helper()
	log, err := os.Create(filepath.Join(b.dir, "log"))
	testcheck.NoError(t, err)
	defer log.Close()
	b.process = java(t, "kafka.Kafka", filepath.Join(b.dir, "server.properties"))
	b.process.Stdout, b.process.Stderr = log, log
	testcheck.NoError(t, b.process.Start())
	b.await(t, b.Ping)
}

// await repeats try until it succeeds.
func (b *Broker) await(t testing.TB, try func(context.Context) error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	for err := try(ctx); err != nil; err = try(ctx) {
		select {
		case <-time.After(50 * time.Millisecond):
		case <-ctx.Done():
			log, _ := os.ReadFile(filepath.Join(b.dir, "log"))
			t.Fatalf("%v. Kafka's log:\n%s", err, log[max(0, len(log)-8<<10):])
		}
	}
}

// Kill ends the broker without warning.
func (b *Broker) Kill() {
	if b.process != nil && b.process.Process != nil {
		_ = b.process.Process.Kill() // fails if it has already ended
		_ = b.process.Wait()
	}
}

// Signal sends a signal to the broker's process.
func (b *Broker) Signal(t testing.TB, signal os.Signal) {
	testcheck.NoError(t, b.process.Process.Signal(signal))
}

// Connect returns another client, whose records go to the partition of their key. It is closed when the test ends.
func (b *Broker) Connect(t testing.TB, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	c, err := kgo.NewClient(append([]kgo.Opt{kgo.SeedBrokers(b.Plain), kgo.ProducerLinger(0), kgo.AlwaysRetryEOF(),
		kgo.MetadataMinAge(100 * time.Millisecond), kgo.UnknownTopicRetries(-1)}, options...)...)
	testcheck.NoError(t, err)
	t.Cleanup(c.Close)
	return c
}

// CreateTopic creates a topic. settings are names and values.
func (b *Broker) CreateTopic(t testing.TB, name string, partitions int32, settings ...string) {
	t.Helper()
	topic := kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: partitions, ReplicationFactor: 1}
	for i := 0; i < len(settings); i += 2 {
		topic.Configs = append(topic.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: settings[i], Value: &settings[i+1]})
	}
	req := kmsg.NewPtrCreateTopicsRequest()
	req.Topics = append(req.Topics, topic)
	resp, err := req.RequestWith(t.Context(), b)
	testcheck.NoError(t, err)
	testcheck.NoError(t, kerr.ErrorForCode(resp.Topics[0].ErrorCode))
	b.await(t, func(ctx context.Context) error { // the broker learns it from the controller a moment later
		resp, err := (&kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: &name}}}).RequestWith(ctx, b)
		if err != nil {
			return err
		}
		return kerr.ErrorForCode(resp.Topics[0].ErrorCode)
	})
}

// DeleteTopic deletes a topic.
func (b *Broker) DeleteTopic(t testing.TB, name string) {
	t.Helper()
	req := kmsg.NewPtrDeleteTopicsRequest()
	req.Topics = []kmsg.DeleteTopicsRequestTopic{{Topic: &name}}
	resp, err := req.RequestWith(t.Context(), b)
	testcheck.NoError(t, err)
	testcheck.NoError(t, kerr.ErrorForCode(resp.Topics[0].ErrorCode))
	b.PurgeTopicsFromClient(name)
}

// DeleteRecords deletes the records before an offset from a topic's first partition, as its retention would.
func (b *Broker) DeleteRecords(t testing.TB, name string, before int64) {
	t.Helper()
	req := kmsg.NewPtrDeleteRecordsRequest()
	req.Topics = []kmsg.DeleteRecordsRequestTopic{
		{Topic: name, Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: before}}},
	}
	resp, err := req.RequestWith(t.Context(), b)
	testcheck.NoError(t, err)
	testcheck.NoError(t, kerr.ErrorForCode(resp.Topics[0].Partitions[0].ErrorCode))
}

// Allow gives the user guest a right.
func (b *Broker) Allow(t testing.TB, operation kmsg.ACLOperation, kind kmsg.ACLResourceType, name string) {
	t.Helper()
	req := &kmsg.CreateACLsRequest{Creations: []kmsg.CreateACLsRequestCreation{{
		ResourceType: kind, ResourceName: name, ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral,
		Principal: "User:guest", Host: "*", Operation: operation, PermissionType: kmsg.ACLPermissionTypeAllow,
	}}}
	resp, err := req.RequestWith(t.Context(), b)
	testcheck.NoError(t, err)
	testcheck.NoError(t, kerr.ErrorForCode(resp.Results[0].ErrorCode))
	b.CreateTopic(t, fmt.Sprintf("after-%v-%v-%s", operation, kind, name), 1) // the broker applies changes in order
}

// Write writes records, and waits until the broker has them.
func (b *Broker) Write(t testing.TB, records ...*kgo.Record) {
	t.Helper()
	testcheck.NoError(t, b.ProduceSync(t.Context(), records...).FirstErr())
}

// Read waits for the first n records of a topic.
func (b *Broker) Read(t testing.TB, topic string, n int) (records []*kgo.Record) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	c := b.Connect(t, kgo.ConsumeTopics(topic))
	for len(records) < n {
		fetches := c.PollRecords(ctx, n-len(records))
		testcheck.NoError(t, fetches.Err())
		records = append(records, fetches.Records()...)
	}
	return records
}

// Committed returns the sum of the offsets that a group has committed.
func (b *Broker) Committed(t testing.TB, group string) (sum int64) {
	t.Helper()
	var resp *kmsg.OffsetFetchResponse
	b.await(t, func(ctx context.Context) (err error) { // the first group of a broker has no coordinator at once
		if resp, err = (&kmsg.OffsetFetchRequest{Group: group}).RequestWith(ctx, b); err != nil {
			return err
		}
		return kerr.ErrorForCode(resp.ErrorCode)
	})
	for _, topic := range resp.Topics {
		for _, p := range topic.Partitions {
			sum += max(0, p.Offset)
		}
	}
	return sum
}

func write(t testing.TB, dir, name string, content []byte) (path string) {
	t.Helper()
	path = filepath.Join(dir, name)
	testcheck.NoError(t, os.WriteFile(path, content, 0o600))
	return path
}
