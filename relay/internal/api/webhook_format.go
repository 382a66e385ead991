package api

import (
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/destination"
	"github.com/omnisales/edgerelay/relay/internal/deliver/render"
)

func (in *webhookInput) format(raw []byte) error {
	format := render.JSON
	if string(raw) != "null" {
		if err := readString(raw, "format", &format, 20); err != nil {
			return err
		}
	}
	if !slices.Contains(render.Formats, format) {
		return relay.Invalid("format", "must be one of "+strings.Join(render.Formats, ", "))
	}
	if in.webhook.Format = format; format == render.JSON {
		in.webhook.Format = ""
	}
	return nil
}

// checkMail returns an error if a webhook can't get a URL because it is an e-mail address.
func (in *webhookInput) checkMail(url string) error {
	_, mails := destination.MailAddress(url)
	switch {
	case !mails:
		return nil
	case in.principal.Customer != "": // they could send mails to anybody in the operator's name
		return relay.Invalid("url", "must start with http:// or https://")
	case !in.opt.Mail:
		return relay.InvalidBecause("url", "this node can't send mails; start all nodes with --smtp-url")
	}
	return nil
}

// setMailFormat makes a webhook with an e-mail address send text, and removes the settings that need HTTP.
func (in *webhookInput) setMailFormat(was string) error {
	_, mailed := destination.MailAddress(was)
	_, mails := destination.MailAddress(in.webhook.URL)
	switch {
	case mails && in.given["format"] && in.webhook.Format != render.Text:
		return relay.Invalid("format", "must be text for a mailto: URL")
	case mails && in.given["method"] && in.webhook.Method != "":
		return relay.Invalid("method", "has no effect with a mailto: URL; leave it out")
	case mails && in.given["success"] && in.webhook.Success != "":
		return relay.Invalid("success", "has no effect with a mailto: URL; leave it out")
	case mails && in.given["give_up"] && in.webhook.GiveUp != "":
		return relay.Invalid("give_up", "has no effect with a mailto: URL; leave it out")
	case mails:
		in.webhook.Method, in.webhook.Success, in.webhook.GiveUp = "", "", ""
		in.webhook.Format = render.Text
	case mailed && !in.given["format"]:
		in.webhook.Format = ""
	}
	return nil
}
