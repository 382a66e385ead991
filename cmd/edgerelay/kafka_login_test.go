//go:build slow

package main

import (
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/source/kafkatest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// withOtherName returns a broker's address with a host name that its certificate lacks.
func withOtherName(address string) string {
	return strings.Replace(address, "127.0.0.1", "localhost", 1)
}

func kafkaLogin(user, at, mechanism string) string {
	return user + ":" + url.QueryEscape(kafkatest.Password) + "@" + at + "?sasl=" + mechanism
}

func kafkaLogins(t *testing.T, b *kafkatest.Broker) {
	s := newKafkaShop(t, b, 1)
	for _, c := range [][]string{
		{kafkaLogin("shop", b.TLSSASL, "plain"), "--tls-ca", b.Cert},
		{kafkaLogin("shop", b.TLSSASL, "scram-sha-512"), "--tls-ca", b.Cert},
		{kafkaLogin("shop", "127.0.0.1:1,"+b.SASL, "scram-sha-256")},
		{withOtherName(b.MutualTLS) + "?tls=verify-ca", "--tls-ca", b.Cert, "--tls-cert", b.Cert, "--tls-key", b.Key},
		{b.MutualTLS, "--tls-ca", b.Cert, "--tls-cert", b.Cert, "--tls-key", b.Key},
	} {
		b.Write(t, s.orders(3)...)
		r := s.readAt(c[0], c[1:]...)
		s.wantOrders()
		r.stop()
		if got := b.Committed(t, s.topic); got != int64(s.written) {
			t.Errorf("offset %d is committed after the stop, want %d", got, s.written)
		}
	}
}

func kafkaErrors(t *testing.T, b *kafkatest.Broker) {
	s := newKafkaShop(t, b, 1)
	oauth := "oauthbearer&scope=other&token_url=" + kafkatest.StartProvider(t, time.Hour).URL
	for _, c := range [][]string{
		{"invalid_client. Check the client's id", "shop:s3cret-wrong@" + b.TLSSASL + "?sasl=" + oauth, "--tls-ca", b.Cert},
		{"refuses the token", kafkaLogin("shop", b.TLSSASL, oauth), "--tls-ca", b.Cert},
		{"tls=verify-ca", withOtherName(b.MutualTLS), "--tls-ca", b.Cert},
		{"topic missing: UNKNOWN_TOPIC", b.Plain, "--topic", "missing"},
		{"Create the topic", b.Plain, "--refused-topic", "missing"},
		{"Check the user, the password", "shop:s3cret-wrong@" + b.SASL + "?sasl=scram-sha-256"},
		{"Check the user, the password", "shop:s3cret-wrong@" + b.TLSSASL + "?sasl=plain", "--tls-ca", b.Cert},
		{"a mechanism that the broker has", kafkaLogin("shop", b.SASL, "plain")},
		{"takes no password", kafkaLogin("shop", b.Plain, "plain")},
		{"Add a user", b.SASL},
		{"Add tls=true", b.MutualTLS},
		{"--tls-ca", b.MutualTLS + "?tls=true"},
		{"--tls-cert", b.MutualTLS, "--tls-ca", b.Cert},
	} {
		s.readAt(c[1], c[2:]...).exit().Want(t, 1, c[0])
	}
	s.readAt("127.0.0.1:1").awaitLog("Check that Kafka runs").stop()
	s.readAt(strings.TrimPrefix(s.node.URL, "http://")).awaitLog("Check that Kafka runs").stop()
	s.readAt(b.Plain + "?tls=true").awaitLog("TLS settings").stop()
	s.readAt(b.Misnamed).awaitLog("advertised.listeners").awaitMetric(`failing{side="source"}`, 1, 1)

	refused := s.topic + "-refused"
	b.CreateTopic(t, refused, 1)
	b.Write(t, s.record("k", "order.weighed", 0))
	guest := func() *kafkaReader {
		return s.readAt(kafkaLogin("guest", b.TLSSASL, "plain"), "--tls-ca", b.Cert, "--refused-topic", refused)
	}
	guest().exit().Want(t, 1, "Read on each --topic")
	b.Allow(t, kmsg.ACLOperationDescribe, kmsg.ACLResourceTypeTopic, s.topic)
	b.Allow(t, kmsg.ACLOperationDescribe, kmsg.ACLResourceTypeTopic, refused)
	guest().exit().Want(t, 1, "Read on the group")
	b.Allow(t, kmsg.ACLOperationRead, kmsg.ACLResourceTypeGroup, s.topic)
	guest().exit().Want(t, 1, "topic "+s.topic, "Read on each --topic")
	b.Allow(t, kmsg.ACLOperationRead, kmsg.ACLResourceTypeTopic, s.topic)
	guest().exit().Want(t, 1, "write to "+refused, "Write on the --refused-topic")
	b.Allow(t, kmsg.ACLOperationWrite, kmsg.ACLResourceTypeTopic, refused)
	guest()
	s.awaitCommitted(1)
}

func kafkaTokenRenewal(t *testing.T, b *kafkatest.Broker) {
	s := newKafkaShop(t, b, 1)
	provider := kafkatest.StartProvider(t, 10*time.Second)
	login := kafkaLogin("shop", b.TLSSASL, "oauthbearer&scope=kafka&extension_pool=a&token_url="+provider.URL)
	r := s.readAt(login, "--tls-ca", b.Cert)

	servertest.Eventually(t, "two renewals", func() bool { return provider.Issued.Load() > 2 })
	b.Write(t, s.orders(3)...)
	s.awaitCommitted(3)

	provider.Down.Store(true)
	r.awaitLog("the token endpoint answered 503").awaitMetric(`failing{side="source"}`, 1, 1)

	provider.Down.Store(false)
	b.Write(t, s.orders(3)...)
	s.awaitCommitted(6)
	s.wantOrders()
}

// A connection of the user guest stands in for one whose token has expired: the broker keeps it open and denies access.
func kafkaDeniedToken(t *testing.T, b *kafkatest.Broker) {
	s := newKafkaShop(t, b, 1)
	b.Allow(t, kmsg.ACLOperationDescribe, kmsg.ACLResourceTypeTopic, s.topic)
	b.Allow(t, kmsg.ACLOperationRead, kmsg.ACLResourceTypeGroup, s.topic)
	b.Write(t, s.orders(3)...)

	provider := kafkatest.StartProvider(t, time.Hour)
	provider.Guest.Store(true)
	r := s.readAt(kafkaLogin("shop", b.TLSSASL, "oauthbearer&scope=kafka&token_url="+provider.URL), "--tls-ca", b.Cert)
	r.awaitLog("Read on each --topic").awaitMetric(`failing{side="source"}`, 1, 1)

	provider.Guest.Store(false)
	s.awaitCommitted(3)
	s.wantOrders()
}
