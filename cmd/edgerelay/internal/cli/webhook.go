package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/sdk/client"
)

var webhookID = regexp.MustCompile(`^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`)

var errNoWebhook = errors.New("not_found: no webhook has the name or id")

// WebhookID returns the id of the webhook that has the given id or name. If several webhooks have the name, it returns
// an error that lists them.
func (s *Session) WebhookID(ctx context.Context, given string) (string, error) {
	id, err := s.existingWebhookID(ctx, given)
	if !errors.Is(err, errNoWebhook) {
		return id, err
	}

	if deleted, _ := s.findDeleted(ctx, given); len(deleted) > 0 { // otherwise the first error says enough
		return "", fmt.Errorf("not_found: the webhook %q was deleted: `edgerelay webhooks list --deleted` shows it, "+
			"and `edgerelay %s` its attempts", given, ShellJoin("webhooks", "logs", given))
	}
	return "", err
}

func (s *Session) existingWebhookID(ctx context.Context, given string) (string, error) {
	if webhookID.MatchString(given) {
		return given, nil
	}
	var named []string
	id := ""
	for w, err := range s.FindWebhooks(ctx, client.WebhookFilter{Text: given}) {
		if err != nil {
			return "", err
		}
		if w.ID == given || w.Name == given {
			id = w.ID
			named = append(named, w.ID+" ("+w.URL+")")
		}
	}
	switch len(named) {
	case 0:
		return "", fmt.Errorf("%w %q: `edgerelay webhooks list` shows them", errNoWebhook, given)
	case 1:
		return id, nil
	}
	return "", errors.New(StripControl(fmt.Sprintf("%d webhooks have the name %q, so give an id: %s", len(named), given, strings.Join(named, ", "))))
}

// OptionalWebhookID does the same as webhook for an optional flag. It returns "" if the flag was not given.
func (s *Session) OptionalWebhookID(ctx context.Context, given string) (string, error) {
	if given == "" {
		return "", nil
	}
	return s.WebhookID(ctx, given)
}

// ShowWebhook prints the result of a change to a webhook. It hides the settings that may be secret.
func (s *Session) ShowWebhook(w *client.Webhook, err error) error {
	if err != nil {
		return err
	}
	if err := s.hideSecretsOf(w); err != nil {
		return err
	}
	return s.PrintWebhook(w)
}

// PrintWebhook prints a webhook as the API has returned it.
func (s *Session) PrintWebhook(w *client.Webhook) error {
	return s.Print(w.Answer, func(out io.Writer) {
		state, reason := StateOf(w)
		pairs := []string{
			"id", w.ID,
			"name", w.Name,
			"url", w.URL,
			"method", Unless(w.Method == "POST", w.Method),
			"events", strings.Join(w.Events, ", "),
			"customer", w.Customer,
			"status", state,
			"reason", reason,
			"advice", w.State.Advice,
			"description", w.Description,
			"channels", strings.Join(w.Channels, ", "),
			"filter", w.Filter,
			"ip_whitelist", strings.Join(w.IPWhitelist, ", "),
			"tls", tlsParts(w.TLS),
			"auth", authText(w.Auth),
			"headers", headerNames(w.Headers),
			"signing", strings.Join(w.Signing, ", "),
			"format", w.Format,
			"signature", SignatureName(w.Signature),
			"public_key", w.PublicKey,
			"timeout", strconv.Itoa(w.TimeoutSeconds) + " s",
			"retries", Schedule(w.MaxRetries, w.Retry),
			"success", w.Success,
			"give up", w.GiveUp,
			"back off", w.BackOff,
			"limits", limits(w),
			"batches", batchText(w.Batch),
		}
		if b := w.Batch; b != nil {
			pairs = append(pairs,
				"batch format", b.Format,
				"batch body", b.Body,
				"batch path", b.Path,
				"item success", b.ItemSuccess,
				"item give up", b.ItemGiveUp)
		}
		if w.AllowEncodedSlashes {
			pairs = append(pairs, "%2F in paths", "allowed")
		}
		shown := []string{"method", "allow_encoded_slashes", "description", "paused", "format", "delay_ms"}
		pairs = append(pairs, plainSettings(w, shown...)...)
		pairs = append(pairs,
			"delay", Unless(w.DelayMS == 0, (time.Duration(w.DelayMS)*time.Millisecond).String()),
			"fair by", Unless(w.FairBy == "event", w.FairBy),
			"latest only", latestText(w.LatestOnly),
			"plugins", PluginUses(w.Plugins),
			"stopped plugins", quarantines(w),
			"created", LocalTime(w.CreatedAt),
			"updated", LocalTime(w.UpdatedAt),
			"secret", Unless(w.Secret == "", s.DescribeSecret(w.Secret, w.ID)),
			"rotation", Unless(w.RotationEnds.IsZero(), "the old secret is valid until "+LocalTime(w.RotationEnds)))

		PrintPairs(out, pairs...)
	})
}

// DescribeSecret returns the signing secret of a webhook with advice.
func (s *Session) DescribeSecret(secret, webhookID string) string {
	if secret == Hidden {
		return Hidden + "   (to get a new signing secret, run " + s.Command("webhooks", "rotate-secret", webhookID) + ")"
	}
	return secret + "   (the signing secret: store it now, it is not shown again)"
}

func limits(w *client.Webhook) string {
	l := fmt.Sprintf("%d %s at once", w.MaxInFlight, Plural(w.MaxInFlight, "request", "requests"))
	if w.RateLimit != nil {
		l += fmt.Sprintf(", %g per second, bursts of %d", w.RateLimit.PerSecond, w.RateLimit.Burst)
	}
	return l
}

func batchText(b *client.BatchLimits) string {
	if b == nil {
		return ""
	}
	return fmt.Sprintf("at most %d events, %d bytes and %d ms of waiting", b.MaxEvents, b.MaxBytes, b.MaxWaitMS)
}

func latestText(l *client.LatestOnly) string {
	if l == nil {
		return ""
	}
	return fmt.Sprintf("%s (by %s, with %d ms of waiting)", strings.Join(l.Events, ", "), l.By, l.WaitMS)
}

// headerNames returns only the names of the headers, because their values are often credentials.
func headerNames(headers map[string]string) string {
	return strings.Join(slices.Sorted(maps.Keys(headers)), ", ")
}

func tlsParts(t *client.TLS) string {
	switch {
	case t == nil:
		return ""
	case t.Certificate == "":
		return "own CA"
	case t.CA == "":
		return "client certificate"
	}
	return "own CA, client certificate"
}

// PluginUses returns plugins in the form of their flag.
func PluginUses(plugins []client.PluginUse) string {
	uses := make([]string, len(plugins))
	for i, p := range plugins {
		uses[i] = p.Name
		if string(p.Config) != "null" {
			uses[i] += "=" + string(p.Config)
		}
		if p.OnError != "retry" {
			uses[i] += onError + p.OnError
		}
	}
	return strings.Join(uses, " ")
}

// authText describes how a webhook authenticates itself, without its secret.
func authText(a *client.Auth) string {
	switch {
	case a == nil:
		return ""
	case a.Type == "sasl":
		return "SASL " + a.Mechanism + ", user " + a.Username
	case a.Type == "aws":
		key := Unless(a.AccessKeyID == "", ", access key "+a.AccessKeyID)
		return "AWS, " + a.Service + " in " + a.Region + key + Unless(a.RoleARN == "", ", role "+a.RoleARN)
	case a.Type == "oauth2":
		grant := Unless(a.Grant == "", ", grant "+a.Grant)
		return "OAuth 2.0" + grant + Unless(a.ClientID == "", ", client "+a.ClientID) + ", tokens from " + a.TokenURL
	}
	return "Basic, user " + a.Username
}

func quarantines(w *client.Webhook) string {
	held := make([]string, len(w.Quarantined))
	for i, q := range w.Quarantined {
		held[i] = q.Plugin + ": " + q.Reason
	}
	return strings.Join(held, "; ")
}
