package webhooks

import (
	"maps"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay/internal/api/web"
)

// maxCheckedDeleted limits how many deleted webhooks one request reads from disk. The cursor continues after them.
const maxCheckedDeleted = 2000

// ListDeleted lists the deleted webhooks whose logs can still be read, the last created first.
func (h Handler) ListDeleted() error {
	limit, before, err := h.PageBefore()
	if err != nil {
		return err
	}
	p := web.Params{Request: h.Request}
	text := p.Text()
	if p.Err != nil {
		return p.Err
	}

	ids, err := h.Node.Deleted.RemainingIDs(h.Tenant, h.Principal.Customer)
	if err != nil {
		return err
	}
	isID := slices.Contains(slices.Collect(maps.Values(ids)), text)
	maps.DeleteFunc(ids, func(ordinal uint32, id string) bool {
		return before != 0 && uint64(ordinal) >= before || isID && id != text
	})
	ordinals := slices.Sorted(maps.Keys(ids))
	slices.Reverse(ordinals)

	holds := func(s string) bool { return strings.Contains(strings.ToLower(s), text) }
	items := []*web.DeletedWebhookJSON{}
	for i, ordinal := range ordinals {
		if len(items) == limit || i == maxCheckedDeleted {
			return h.RespondPage(items, h.CursorOf(uint64(ordinals[i-1])))
		}

		d, err := h.DeletedWebhook(ids[ordinal])
		if err != nil {
			return err
		}
		if d != nil && (isID || holds(d.Name) || holds(d.URL) || d.Customer != nil && holds(*d.Customer)) {
			items = append(items, d)
		}
	}
	return h.RespondPage(items, "")
}
