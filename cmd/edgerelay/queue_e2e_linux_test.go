//go:build e2e

package main

import (
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/source/kafkatest"
)

func TestE2E_KafkaGetsSignedRecords(t *testing.T) {
	k := startKafka(t)
	q := k.NewQueue(t)
	topic := "/" + q.name
	secure := "kafka+ssl://" + k.TLSSASL + topic

	m := deliverSignedOrder(t, q, secure,
		"--sasl", "scram-sha-512", "--basic-auth", "shop:"+kafkatest.Password, "--ca", k.Cert)
	if m.key != "ord 7" {
		t.Errorf("the record has the key %q", m.key)
	}

	ca := tlsSetting(t, k.Cert, "")
	login := func(mechanism string) string { return saslLogin(mechanism, "shop", kafkatest.Password) }
	provider := kafkatest.StartProvider(t, time.Hour)
	oauth := func(scope string) string {
		return `,"auth":{"type":"oauth2","token_url":"` + provider.URL + `","client_id":"shop","client_secret":"` +
			kafkatest.Password + `","scopes":["` + scope + `"]}`
	}

	tryEach(t, map[string]testCase{
		"no login":           {q.url, "", 200, ""},
		"first host is down": {"kafka://127.0.0.1:1," + k.SASL + topic, login("scram-sha-256"), 200, ""},
		"plain":              {secure, ca + login("plain"), 200, ""},
		"token":              {secure + "?extension_logicalCluster=lkc-1", ca + oauth("kafka"), 200, ""},
		"certificate":        {"kafka+ssl://" + k.MutualTLS + topic, tlsSetting(t, k.Cert, k.Key), 200, ""},

		"wrong topic":     {q.url + "x", "", 404, "the topic doesn't exist"},
		"still no topic":  {q.url + "x", "", 404, "the topic doesn't exist"},
		"wrong password":  {secure, ca + saslLogin("plain", "shop", "s3cret-wrong"), 401, "refuses the login"},
		"wrong scope":     {secure, ca + oauth("other"), 401, "refuses the login"},
		"wrong mechanism": {"kafka://" + k.SASL + topic, login("plain"), 401, "this kind of login"},
		"needless login":  {q.url, login("plain"), 401, "this kind of login"},
		"no right":        {secure, ca + saslLogin("plain", "guest", kafkatest.Password), 403, "may not write"},
		"missing login":   {"kafka://" + k.SASL + topic, "", 0, "a login (auth)"},
		"missing TLS":     {"kafka://" + k.TLSSASL + topic, "", 0, "kafka+ssl://"},
		"missing CA":      {secure, login("plain"), 0, "unknown authority"},
		"no certificate":  {"kafka+ssl://" + k.MutualTLS + topic, ca, 0, "client certificate"},
		"nothing listens": {"kafka://127.0.0.1:1" + topic, "", 0, "connection_refused"},
		"misnamed leader": {"kafka://" + k.Misnamed + topic, "", 0, "advertised.listeners"},
		"not allowed":     {q.url, `,"ip_whitelist":["203.0.113.7"]`, 0, "destination_refused"},
	})
}

func TestE2E_RabbitMQGetsSignedMessages(t *testing.T) {
	r := startRabbit(t)
	q := r.NewQueue(t)
	secure := "amqps://" + r.secure + "//" + q.name

	m := deliverSignedOrder(t, q, secure, "--basic-auth", "shop:"+kafkatest.Password, "--ca", r.cert)
	if m.key != "order.created" {
		t.Errorf("the message has the routing key %q", m.key)
	}

	plain := "amqp://" + r.plain
	tryEach(t, map[string]testCase{
		"password":           {q.url, q.login, 200, ""},
		"first host is down": {"amqp://127.0.0.1:1," + r.plain + "/%2F/" + q.name, q.login, 200, ""},
		"certificate":        {secure, r.clientTLS(t), 200, ""},
		"own routing key":    {q.url + "/order.own", q.login, 200, ""},
		"default exchange":   {plain + "/%2F/amq.default/" + q.name, q.login, 200, ""},

		"wrong routing key": {q.url + "/other", q.login, 404, "no queue gets the routing key"},
		"wrong queue":       {plain + "/%2F/amq.default/other", q.login, 404, "no queue gets the routing key"},
		"wrong exchange":    {q.url + "x", q.login, 404, "the exchange doesn't exist"},
		"wrong vhost":       {plain + "/other/" + q.name, q.login, 403, "virtual host"},
		"foreign vhost":     {plain + "/private/" + q.name, q.login, 403, "virtual host"},
		"no queue":          {plain + "/%2F/amq.topic", q.login, 404, "routing key order.created; add a binding"},
		"wrong password":    {q.url, rabbitLogin("shop", "s3cret-wrong"), 401, "refuses the login"},
		"missing login":     {q.url, "", 401, "check auth"},
		"no right":          {q.url, rabbitLogin("reader", kafkatest.Password), 403, "may not write"},
		"missing TLS":       {"amqp://" + r.secure + "/%2F/" + q.name, q.login, 0, "amqps://"},
		"missing CA":        {secure, q.login, 0, "unknown authority"},
		"nothing listens":   {"amqp://127.0.0.1:1/%2F/orders", q.login, 0, "connection_refused"},
		"not allowed":       {q.url, q.login + `,"ip_whitelist":["203.0.113.7"]`, 0, "destination_refused"},
	})
}
