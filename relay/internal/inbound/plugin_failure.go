package inbound

import (
	"bytes"
	"regexp"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/content"
)

// PluginError says why a plugin has not translated a request. Both texts continue "the plugin".
type PluginError struct {
	Summary   string // quotes nothing of the request, so it may be stored
	Detail    string // may quote the request, so only a test shows it
	Temporary bool   // the node is the cause
}

func (e *PluginError) Error() string { return e.Summary }

func invalidResult(why string) *PluginError {
	text := "returned an invalid result: " + why
	return &PluginError{Summary: text, Detail: text}
}

// The parts of a script's error that are not the script's own text.
var (
	errorClass = regexp.MustCompile(`^(Type|Range|Reference|Syntax|URI)?Error\b`)
	errorLine  = regexp.MustCompile(` at \S+\.[cm]?[jt]s:(\d{1,6}):\d`)
)

func failureOf(out *relay.ChainResult) *PluginError {
	e := &PluginError{Summary: "failed", Detail: "failed: " + out.StopReason}

	switch step, class := out.Steps[0], errorClass.FindString(out.StopReason); {
	case step.Crashed:
		e.Summary = "crashed, or exceeded its limit of work or memory"
	case step.NodeFailed:
		e.Summary = "could not be run on the node"
		e.Temporary = true
	case class != "":
		e.Summary = "threw " + class
	}

	if line := errorLine.FindStringSubmatch(out.StopReason); line != nil {
		e.Summary += " in line " + line[1]
	}
	return e
}

// explain adds to an error what was unusual about the body, because that is the likely cause.
func (c *Call) explain(e *PluginError) *PluginError {
	cause := ""
	switch {
	case c.content.Undecoded != "":
		cause = "; " + c.content.Undecoded + ", so the plugin got undecoded in place of body"
	case bytes.HasPrefix(c.Usual.Data, []byte(`{"body_base64":`)):
		cause = "; the body is not text, so the plugin got it in body_base64"
	case c.content.Wrapped && c.Usual.Data[len(`{"body":`)] == '"':
		cause = "; the body is not a JSON object or a form, so the plugin got a text"
	case string(c.Usual.Data) == "{}":
		cause = "; the body is empty"
	}
	return &PluginError{Summary: e.Summary + cause, Detail: e.Detail + cause}
}

// FailureEvent returns the system event about a request that the plugin has not translated. With it, a user finds the
// request at the sender. The repeats of a request with an id share one such event.
func (c *Call) FailureEvent(plugin, reason string) *relay.Event {
	e := c.failureEvent(plugin, reason, false)
	if c.Usual.ID != "" {
		e.ID = "evt_" + digest([]byte(relay.InboundFailed+c.Usual.ID))
	}
	return e
}

func (c *Call) failureEvent(plugin, reason string, isKept bool) *relay.Event {
	e := &relay.Event{Tenant: c.Usual.Tenant, Type: relay.InboundFailed}
	e.Data = content.Encode(struct {
		Inbound   string  `json:"inbound"`
		Plugin    string  `json:"plugin"`
		Reason    string  `json:"reason"`
		Event     string  `json:"event"`
		RequestID *string `json:"request_id"`
		ObjectID  *string `json:"object_id"`
		Kept      bool    `json:"kept"`
	}{c.endpoint.Name, plugin, reason, c.Usual.Type, idOrNull(c.senderID), idOrNull(c.objectID()), isKept})
	return e
}

// objectID returns the id of the order or other object that the request is about, if the preset knows it.
func (c *Call) objectID() string {
	topic, _ := c.providerValues(c.Usual.Data)
	return c.providerKey(topic, c.Usual.Data)
}

// plainID doesn't match an e-mail address or a full name.
var plainID = regexp.MustCompile(`^[\w.:/=-]{1,256}$`)

func idOrNull(id string) *string {
	if !plainID.MatchString(id) {
		return nil
	}
	return &id
}

func inWords(list []string) string {
	last := len(list) - 1
	return strings.Join(list[:last], ", ") + " and " + list[last]
}
