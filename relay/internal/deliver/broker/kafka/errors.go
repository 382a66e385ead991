package kafka

import (
	"errors"
	"net"
	"net/http"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/broker"
)

// meaning is what an error of Kafka means to a webhook's owner.
type meaning struct {
	status int // of HTTP
	text   string
}

var (
	tooLarge       = meaning{413, "the record is too large; raise the topic's max.message.bytes"}
	invalidRecord  = meaning{400, "the broker refuses the record"}
	wrongMechanism = meaning{401, "the broker doesn't take this kind of login; check auth and the port"}
	noTopic        = meaning{404, "the topic doesn't exist; create it, or correct url"}

	meanings = map[*kerr.Error]meaning{
		kerr.MessageTooLarge:          tooLarge,
		kerr.RecordListTooLarge:       tooLarge,
		kerr.InvalidRecord:            invalidRecord,
		kerr.InvalidTimestamp:         invalidRecord,
		kerr.SaslAuthenticationFailed: {401, "the broker refuses the login; check auth"},
		kerr.UnsupportedSaslMechanism: wrongMechanism,
		kerr.IllegalSaslState:         wrongMechanism,
		kerr.TopicAuthorizationFailed: {403, "the login may not write to the topic; check url and the ACLs"},
		kerr.ClusterAuthorizationFailed: {403, "the login may not write; it needs the ACL Write for the topic, " +
			"and before Kafka 2.8 also IdempotentWrite for the cluster"},
		kerr.UnknownTopicOrPartition: noTopic,
		kerr.UnknownTopicID:          noTopic,
		kerr.InvalidTopicException:   {404, "clients can't write to this topic; correct url"},
	}
)

// translate converts an error of the client library. It returns a new value.
func translate(err error) *broker.Error {
	if own, ok := errors.AsType[*broker.Error](err); ok {
		return new(*own)
	}
	if timeout, ok := errors.AsType[net.Error](err); ok && timeout.Timeout() {
		return broker.TimedOut()
	}

	answer, ok := errors.AsType[*kerr.Error](err)
	if !ok {
		return broker.Failure(relay.AttemptConnectionFailed, "the server doesn't answer as Kafka does; check the port, "+
			"and whether it needs kafka+ssl://, a login (auth) or a client certificate (tls), or has reached "+
			"max.connections")
	}

	if m, known := meanings[answer]; known {
		return broker.Refusal(m.status, answer.Message+": "+m.text, err.Error())
	}
	if !answer.Retriable {
		return broker.Refusal(http.StatusInternalServerError, answer.Message, err.Error())
	}

	e := broker.Refusal(http.StatusServiceUnavailable, answer.Message+": Kafka can't store records now", err.Error())
	e.Transient = true
	return e
}

func overQuota() *broker.Error {
	return broker.Refusal(http.StatusTooManyRequests, "Kafka throttles the client because of a quota", "")
}

func blamesRecord(err *broker.Error) bool {
	return err.Answer() == tooLarge.status || err.Answer() == invalidRecord.status
}
