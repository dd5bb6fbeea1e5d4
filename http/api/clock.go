package api

// awaitClock returns an error if this member's clock may be wrong, so that the request is refused
// before a valid token can be mistaken for expired. Health checks and operator-token requests that
// do not belong to a realm are exempt, because they are needed to diagnose the member.
func (h *Handler) awaitClock(r *Request, e *endpoint) error {
	if h.cfg.AwaitClock == nil || e.Scope == ThisMember {
		return nil
	}
	if e.Scope == AllRealms {
		if isOperator, err := r.IsOperator(); err == nil && isOperator {
			return nil
		}
	}
	if err := h.cfg.AwaitClock(r.Context()); err != nil {
		return err
	}
	r.Now = h.cfg.Now() // the earlier reading may predate the clock's confirmation
	return nil
}
