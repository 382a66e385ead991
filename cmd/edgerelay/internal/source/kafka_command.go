package source

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/input/userinput"
)

type kafkaCmd struct {
	Topics       []string `name:"topic" required:"" placeholder:"NAME" help:"Topics to read."`
	Group        string   `default:"edgerelay" placeholder:"NAME" help:"Consumer group (${default}). Its readers share the partitions."`
	RefusedTopic string   `placeholder:"NAME" help:"Topic for refused records. Without it, the reader stops at such a record."`
	eventMapping
	readerFlags
	tlsFlags
}

// Help returns the text that follows the examples.
func (kafkaCmd) Help() string {
	return `A record's value is an event as POST /api/events takes it. With --event or --event-from, the value is the event's data. A PLACE is key, header:NAME, field:PATH or none. Every node has the details at /docs/kafka.`
}

// Run reads the topics.
func (c *kafkaCmd) Run(ctx context.Context, t *cli.Terminal) error {
	if err := c.checkNames(); err != nil {
		return userinput.Mistake(err.Error())
	}
	dsn, err := c.dsn(kafkaExample)
	if err != nil {
		return err
	}
	config, err := c.config()
	if err != nil {
		return err
	}
	address, err := parseKafkaAddress(dsn, config)
	if err != nil {
		return err
	}
	log := c.logger(t)
	_, err = c.run(ctx, &kafka{flags: c, address: address, log: log}, log)
	return err
}

var topicPattern = regexp.MustCompile(`^[\w.-]{1,249}$`)

func (c *kafkaCmd) checkNames() error {
	eventIsPlace := strings.HasPrefix(c.Event, "header:") || strings.HasPrefix(c.Event, "field:")

	switch {
	case len(c.Topics) == 0 || slices.ContainsFunc(c.allTopics(), func(s string) bool { return !topicPattern.MatchString(s) }):
		return errors.New("--topic and --refused-topic take names of 1 to 249 characters of A-Z, a-z, 0-9, . _ and -")
	case slices.Contains(c.Topics, c.RefusedTopic):
		return errors.New("--refused-topic must differ from --topic, or refused records would be read again and again")
	case c.Group == "":
		return errors.New("--group must not be empty")
	case eventIsPlace, c.Event != "" && !relay.ValidTypeName(c.Event):
		return errors.New("--event must be an event type such as order.created; --event-from takes it from each record")
	case c.EventFrom.kind == "none":
		return errors.New("--event-from can't be none, because every event needs a type")
	}
	return nil
}

// allTopics returns the topics that are read or written.
func (c *kafkaCmd) allTopics() []string {
	if c.RefusedTopic == "" {
		return c.Topics
	}
	return append(slices.Clone(c.Topics), c.RefusedTopic)
}
