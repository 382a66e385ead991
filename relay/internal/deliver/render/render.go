// Package render turns events into messages for people, in the forms that Slack, Microsoft Teams and e-mail expect. It
// does no I/O. Text from events is never read as markup.
package render

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/input/userinput"
)

// Formats of a webhook's request body. With the default, json, the body is the event itself.
const (
	Slack = "slack"
	Teams = "teams"
	Text  = "text"
)

// Message is an event in words.
type Message struct {
	Title string
	Lines []string
	Link  string // to the page of the admin UI about it, or ""
}

// ContentType returns the Content-Type of a format.
func ContentType(format string) string {
	if format == Text {
		return "text/plain; charset=utf-8"
	}
	return "application/json"
}

// Body returns a webhook's request body. event is the JSON of the event, or what plugins made of it. ui is the address of
// the admin UI, or "" if it is unknown.
func Body(w *relay.Webhook, event []byte, ui string) []byte {
	if w.Customer != "" {
		ui = "" // customers can't open it
	}
	switch w.Format {
	case Slack:
		return slack(Read(event, ui))
	case Teams:
		return teams(Read(event, ui))
	case Text:
		return []byte(Read(event, ui).Text())
	}
	return event
}

// Text returns the message as plain text.
func (m *Message) Text() string {
	lines := slices.Concat([]string{m.Title}, m.Lines, nonEmpty(m.Link))
	return strings.Join(lines, "\n") + "\n"
}

// slackEscapes replaces the characters that Slack reads as markup for links and mentions.
var slackEscapes = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")

// Limits of Slack's blocks, in characters.
const (
	maxSlackHeader  = 150
	maxSlackSection = 3000
)

// slack returns the body for an incoming webhook of Slack. Slack has no escapes for * _ ~ and backticks, so all text is
// in blocks of the type plain_text. Notifications show the field text instead.
func slack(m *Message) []byte {
	type object = map[string]any
	block := func(kind, text string) object {
		return object{"type": kind, "text": object{"type": "plain_text", "text": text, "emoji": false}}
	}
	title := slackEscapes.Replace(m.Title)
	blocks := []object{block("header", title)}
	if len(title) > maxSlackHeader {
		blocks[0]["type"] = "section"
	}
	var sections []string
	for _, l := range m.Lines {
		l = slackEscapes.Replace(l)
		if last := len(sections) - 1; last >= 0 && len(sections[last])+len(l) < maxSlackSection {
			sections[last] += "\n" + l
		} else {
			sections = append(sections, l)
		}
	}
	for _, text := range sections {
		blocks = append(blocks, block("section", text))
	}
	if m.Link != "" {
		link := "<" + slackEscapes.Replace(m.Link) + "|Open in edgerelay>"
		blocks = append(blocks, object{"type": "section", "text": object{"type": "mrkdwn", "text": link}})
	}
	text := slackEscapes.Replace(strings.TrimSuffix(m.Text(), "\n"))
	return encode(object{"text": text, "mrkdwn": false, "blocks": blocks})
}

// teams returns the body for a workflow of Microsoft Teams that posts an Adaptive Card. The text of a TextRun is shown
// as it is. In a TextBlock, Teams reads it as Markdown.
func teams(m *Message) []byte {
	type object = map[string]any
	line := func(run object) object { return object{"type": "RichTextBlock", "inlines": []object{run}} }
	body := []object{line(object{"type": "TextRun", "text": m.Title, "size": "Large", "weight": "Bolder"})}
	for _, l := range m.Lines {
		block := line(object{"type": "TextRun", "text": l})
		block["spacing"] = "Small"
		body = append(body, block)
	}
	card := object{"$schema": "http://adaptivecards.io/schemas/adaptive-card.json", "type": "AdaptiveCard", "version": "1.2", "body": body}
	if m.Link != "" {
		card["actions"] = []object{{"type": "Action.OpenUrl", "title": "Open in edgerelay", "url": m.Link}}
	}
	return encode(object{"type": "message", "attachments": []object{
		{"contentType": "application/vnd.microsoft.card.adaptive", "content": card},
	}})
}

func encode(v any) []byte {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	_ = e.Encode(v) // cannot fail: v has only strings
	return bytes.TrimSuffix(b.Bytes(), []byte("\n"))
}

const (
	maxLines = 20
	maxValue = 300 // bytes
)

// general describes an event of any type: its type, and the fields of its data.
func general(event string, data []byte) *Message {
	m := &Message{Title: shorten(event)}
	d := json.NewDecoder(bytes.NewReader(data))
	if start, _ := d.Token(); start != json.Delim('{') {
		if len(data) > 0 {
			m.Lines = []string{shorten(string(data))}
		}
		return m
	}
	for d.More() {
		name, _ := d.Token()
		var value json.RawMessage
		if d.Decode(&value) != nil {
			break
		}
		if len(m.Lines) == maxLines {
			m.Lines = append(m.Lines, "…")
			break
		}
		if key, ok := name.(string); ok && string(value) != "null" {
			m.Lines = append(m.Lines, shorten(key+": "+textOf(value)))
		}
	}
	return m
}

// textOf returns the text of a JSON string, and other JSON as it is.
func textOf(value json.RawMessage) (text string) {
	if json.Unmarshal(value, &text) != nil {
		return string(value)
	}
	return text
}

// shorten returns a text on one line, without control characters, and without its end if it is long.
func shorten(text string) string {
	text = strings.Join(strings.Fields(strings.Map(userinput.ReplaceControl, text)), " ")
	if len(text) <= maxValue {
		return text
	}
	return strings.ToValidUTF8(text[:maxValue], "") + "…"
}
