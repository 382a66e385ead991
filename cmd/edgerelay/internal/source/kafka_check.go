package source

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// check returns an error unless the topics exist and the leaders of their partitions answer. The client itself retries
// such failures without reporting them.
func (k *kafka) check(ctx context.Context, client *kgo.Client) error {
	limited, cancel := context.WithTimeout(ctx, sourceTimeout/2)
	defer cancel()
	request := kmsg.NewPtrMetadataRequest()
	for _, topic := range k.flags.allTopics() {
		request.Topics = append(request.Topics, kmsg.MetadataRequestTopic{Topic: &topic})
	}
	metadata, err := request.RequestWith(limited, client)
	if err != nil {
		return k.explain(ctx, err)
	}
	leaders := map[int32]bool{}
	for _, topic := range metadata.Topics {
		err := kerr.ErrorForCode(topic.ErrorCode)
		for _, p := range topic.Partitions {
			// At the start, a partition without a leader must not hold up the others.
			if leaders[p.Leader] = true; p.Leader < 0 && client == k.client {
				err = kerr.LeaderNotAvailable
			}
		}
		if err != nil {
			return k.explain(ctx, fmt.Errorf("topic %s: %w", *topic.Topic, err))
		}
	}
	k.started = true
	for _, b := range metadata.Brokers {
		if leaders[b.NodeID] && client == k.client {
			if _, err := client.Broker(int(b.NodeID)).Request(limited, request); err != nil {
				return fmt.Errorf("broker %d: %w. Check that it runs, and that its advertised.listeners (%s:%d) can be "+
					"reached from here", b.NodeID, err, b.Host, b.Port)
			}
		}
	}
	if client == k.client {
		k.checkAt = time.Now().Add(checkInterval)
	}
	return nil
}

// explain adds the remedy to an error of the client.
func (k *kafka) explain(ctx context.Context, err error) error {
	// Some errors are typical of a wrong setting, but a running reader also sees them during maintenance.
	atStart := fatal
	if k.started {
		atStart = fmt.Errorf
	}
	_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
	text := strings.TrimSuffix(err.Error(), ".") // some errors have no type
	switch {
	case isAny(err, kerr.SaslAuthenticationFailed):
		return fatal("%s. Check the user, the password and the parameter sasl in %s", text, dsnVariable)
	case isAny(err, kerr.UnsupportedSaslMechanism):
		return fatal("%s. Set the parameter sasl in %s to a mechanism that the broker has", text, dsnVariable)
	case isAny(err, kerr.IllegalSaslState):
		return fatal("%s. This port takes no password: use another port, or remove the user and sasl from %s", text, dsnVariable)
	case isAny(err, kerr.TopicAuthorizationFailed):
		return fatal("%s. Grant the user Read on each --topic, and Write on the --refused-topic", text)
	case isAny(err, kerr.GroupAuthorizationFailed):
		return fatal("%s. Grant the user Read on the group %s, or name another with --group", text, k.flags.Group)
	case isAny(err, kerr.InconsistentGroupProtocol, kerr.InvalidGroupID):
		return fatal("%s. Name a group with --group that no other program uses", text)
	case isAny(err, kerr.InvalidSessionTimeout):
		return fatal("%s. Set the brokers' group.min.session.timeout.ms to at most %d", text, sessionTimeout.Milliseconds())
	case isAny(err, kerr.MessageTooLarge, kerr.RecordListTooLarge, kerr.InvalidRecord):
		return fatal("%s. Give the --refused-topic a higher max.message.bytes than the other topics, and no compaction", text)
	case isAny(err, kerr.UnknownTopicOrPartition, kerr.UnknownTopicID, kerr.InvalidTopicException):
		return atStart("%s. Create the topic, or check --topic and --refused-topic", text)
	case untrusted:
		return atStart("%s. Give the brokers' CA certificate with --tls-ca, and use a host name that their certificates have", text)
	case strings.Contains(text, "remote error: tls"):
		return atStart("%s. Give a client certificate that the broker trusts with --tls-cert and --tls-key", text)
	case strings.Contains(text, "is SASL missing") && k.address.sasl == nil:
		return atStart("%s Add a user, a password and the parameter sasl to %s, as in %s", text, dsnVariable, kafkaExample)
	case strings.Contains(text, "tls alert record"):
		return atStart("the broker expects TLS. Add tls=true to %s, or use another port", dsnVariable)
	case !k.started && k.address.tls != nil && k.answersWithoutTLS(ctx):
		return fatal("the broker doesn't expect TLS. Use another port in %s, or remove tls=true and the --tls flags", dsnVariable)
	}
	return fmt.Errorf("%s. Check that Kafka runs, and the hosts, ports and TLS settings in %s", text, dsnVariable)
}

// answersWithoutTLS reports whether a broker answers in plain text. Such a broker just closes a TLS connection, and so
// does a proxy in front of one that is still starting. No password is sent.
func (k *kafka) answersWithoutTLS(ctx context.Context) bool {
	client, err := kafkaAddress{brokers: k.address.brokers}.connect()
	if err != nil {
		return false
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	_, err = client.SeedBrokers()[0].Request(ctx, &kmsg.ApiVersionsRequest{ClientSoftwareName: "edgerelay", ClientSoftwareVersion: "1"})
	return err == nil
}

func isAny(err error, targets ...error) bool {
	return slices.ContainsFunc(targets, func(target error) bool { return errors.Is(err, target) })
}
