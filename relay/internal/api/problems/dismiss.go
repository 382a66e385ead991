package problems

// DismissConcern serves DELETE /api/attention/{id}.
func (h Handler) DismissConcern() error {
	silence, c, err := h.FindSilence(h.Tenant, h.PathID)
	if err != nil {
		return err
	}
	return h.Result(map[string]int{"dismissed": 1}, h.Flows.Dismiss(h.Audited(c.Subject), silence))
}
