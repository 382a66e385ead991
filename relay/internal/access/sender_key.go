package access

import "strings"

// SenderKey returns the key with which an authenticated request was sent, also if its session contains it. It returns
// "" for a person, who has none. An open API has not checked the key.
func (k *Keyring) SenderKey(r Request, p Principal) string {
	switch {
	case p.IsPerson():
		return ""
	case p.Session != "":
		ticket, _ := k.OpenTicket(r.Session, keySession, r.Now)
		return string(ticket.Content)
	}

	scheme, text, _ := strings.Cut(r.Authorization, " ")
	if !strings.EqualFold(scheme, "Bearer") {
		return ""
	}
	return strings.TrimSpace(text)
}
