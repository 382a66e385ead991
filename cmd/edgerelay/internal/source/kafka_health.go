package source

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/omnisales/edgerelay/cluster/sleep"
)

const (
	// checkInterval is the time between two checks of the brokers.
	checkInterval = 2 * time.Second
	// failureLasts is how long a failure counts. A failure that persists is reported again within that time.
	failureLasts = 10 * time.Second
)

// kafkaFailure is a failure after which the client goes on with the partitions that it can read.
type kafkaFailure struct {
	err error
	at  time.Time
}

// harmless has the errors of polls and commits that are part of normal work.
var harmless = []error{
	context.DeadlineExceeded, context.Canceled, kerr.RebalanceInProgress, kerr.IllegalGeneration, kerr.UnknownMemberID,
}

func (k *kafka) report(err error) { k.failure.Store(&kafkaFailure{err, time.Now()}) }

// health returns the recent failure as a fatalError or a partialError, or nil.
func (k *kafka) health() error {
	failure := k.failure.Load()
	if failure == nil || time.Since(failure.at) > failureLasts {
		return nil
	}
	err := k.explain(failure.err)
	if _, isFatal := errors.AsType[fatalError](err); isFatal {
		return err
	}
	return partialError{err}
}

// needsNewToken reports whether the reader should log in again. Some brokers keep a connection open after its token has
// expired, and deny its requests. That looks like a missing right, so a client that has just logged in is kept.
func (k *kafka) needsNewToken() bool {
	failure := k.failure.Load()
	return k.address.usesTokens() && failure != nil && failure.at.Sub(k.joined) > failureLasts &&
		isAny(failure.err, kerr.TopicAuthorizationFailed, kerr.GroupAuthorizationFailed)
}

// committed reports the error of a commit.
func (k *kafka) committed(_ *kgo.Client, _ *kmsg.OffsetCommitRequest, resp *kmsg.OffsetCommitResponse, err error) {
	if err == nil {
		for _, topic := range resp.Topics {
			for _, p := range topic.Partitions {
				err = cmp.Or(err, kerr.ErrorForCode(p.ErrorCode))
			}
		}
	}
	if err != nil && !isAny(err, harmless...) {
		k.report(fmt.Errorf("commit: %w", err))
	}
}

// watch reports failed checks until ctx ends, and closes probe. The client retries such failures without a word, so a
// partition could stall unnoticed.
func (k *kafka) watch(ctx context.Context, probe *kgo.Client) {
	defer probe.Close()
	for sleep.For(ctx, checkInterval) {
		if err := k.check(ctx, probe); err != nil && ctx.Err() == nil {
			k.report(err)
		}
	}
}

// check returns an error unless the topics exist, their partitions have leaders, and the brokers answer.
func (k *kafka) check(ctx context.Context, probe *kgo.Client) error {
	ctx, cancel := context.WithTimeout(ctx, sourceTimeout/2)
	defer cancel()
	metadata, err := k.metadata(ctx, probe)
	if err != nil {
		return err
	}
	for _, topic := range metadata.Topics {
		for _, p := range topic.Partitions {
			if p.Leader < 0 {
				return fmt.Errorf("topic %s, partition %d, has no leader", *topic.Topic, p.Partition)
			}
		}
	}
	for _, b := range metadata.Brokers {
		noTopics := &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{}}
		if _, err := probe.Broker(int(b.NodeID)).RetriableRequest(ctx, noTopics); err != nil {
			return fmt.Errorf("broker %d at %s:%d: %w", b.NodeID, b.Host, b.Port, err)
		}
	}
	return nil
}

// metadata describes the brokers and the topics. It fails if a topic is missing or forbidden.
func (k *kafka) metadata(ctx context.Context, probe *kgo.Client) (*kmsg.MetadataResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, sourceTimeout/2)
	defer cancel()
	request := kmsg.NewPtrMetadataRequest()
	for _, topic := range k.flags.allTopics() {
		request.Topics = append(request.Topics, kmsg.MetadataRequestTopic{Topic: &topic})
	}
	metadata, err := request.RequestWith(ctx, probe)
	if err != nil {
		return nil, err
	}
	for _, topic := range metadata.Topics {
		if err := kerr.ErrorForCode(topic.ErrorCode); err != nil {
			return nil, fmt.Errorf("topic %s: %w", *topic.Topic, err)
		}
	}
	return metadata, nil
}

// explain adds the remedy to an error of the client.
func (k *kafka) explain(err error) error {
	// Some errors are typical of a wrong setting, but a running reader also sees them during maintenance.
	atStart := fatal
	if !k.joined.IsZero() {
		atStart = fmt.Errorf
	}
	denied := fatal
	if k.address.usesTokens() {
		denied = atStart // see needsNewToken
	}

	_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
	_, misnamed := errors.AsType[x509.HostnameError](err)
	tokenErr, noToken := errors.AsType[tokenError](err)
	text := strings.TrimSuffix(err.Error(), ".") // some errors have no type

	switch {
	case noToken && tokenErr.permanent:
		return atStart("%s. Check the client's id and secret, token_url, scope and audience in %s", text, dsnVariable)
	case noToken:
		return fmt.Errorf("%s. Check the OAuth provider, and token_url in %s", text, dsnVariable)
	case k.address.usesTokens() && isAny(err, kerr.SaslAuthenticationFailed):
		return atStart("%s. The broker refuses the token: check scope, audience and extension_NAME in %s",
			text, dsnVariable)
	case isAny(err, kerr.SaslAuthenticationFailed):
		return fatal("%s. Check the user, the password and the parameter sasl in %s", text, dsnVariable)
	case isAny(err, kerr.UnsupportedSaslMechanism):
		return fatal("%s. Set the parameter sasl in %s to a mechanism that the broker has", text, dsnVariable)
	case isAny(err, kerr.IllegalSaslState):
		return fatal("%s. This port takes no password: use another port, or remove the user and sasl from %s", text, dsnVariable)
	case isAny(err, kerr.TopicAuthorizationFailed):
		return denied("%s. Grant the user Read on each --topic, and Write on the --refused-topic", text)
	case isAny(err, kerr.GroupAuthorizationFailed):
		return denied("%s. Grant the user Read on the group %s, or name another with --group", text, k.flags.Group)
	case isAny(err, kerr.InconsistentGroupProtocol, kerr.InvalidGroupID):
		return fatal("%s. Name a group with --group that no other program uses", text)
	case isAny(err, kerr.InvalidSessionTimeout):
		return fatal("%s. Set the brokers' group.min.session.timeout.ms to at most %d", text, sessionTimeout.Milliseconds())
	case isAny(err, kerr.MessageTooLarge, kerr.RecordListTooLarge, kerr.InvalidRecord):
		return fatal("%s. Give the --refused-topic a higher max.message.bytes than the other topics, and no compaction", text)
	case isAny(err, kerr.UnknownTopicID):
		return fmt.Errorf("%s. The topic was deleted. The reader goes on as soon as it exists again", text)
	case isAny(err, kerr.UnknownTopicOrPartition, kerr.InvalidTopicException):
		return atStart("%s. Create the topic, or check --topic and --refused-topic", text)
	case misnamed:
		return atStart("%s. Use a host name that the brokers' certificates have, or --tls-ca with tls=verify-ca in %s",
			text, dsnVariable)
	case untrusted:
		return atStart("%s. Give the brokers' CA certificate with --tls-ca", text)
	case strings.Contains(text, "remote error: tls"):
		return atStart("%s. Give a client certificate that the broker trusts with --tls-cert and --tls-key", text)
	case strings.Contains(text, "is SASL missing") && k.address.sasl == nil:
		return atStart("%s Add a user, a password and the parameter sasl to %s, as in %s", text, dsnVariable, kafkaExample)
	case strings.Contains(text, "tls alert record"):
		return atStart("the broker expects TLS. Add tls=true to %s, or use another port", dsnVariable)
	}
	return fmt.Errorf("%s. Check that Kafka runs, that its advertised.listeners can be reached from here, and the hosts, "+
		"ports and TLS settings in %s. A login with plain or oauthbearer uses TLS unless you add tls=false",
		text, dsnVariable)
}

func isAny(err error, targets ...error) bool {
	return slices.ContainsFunc(targets, func(target error) bool { return errors.Is(err, target) })
}
