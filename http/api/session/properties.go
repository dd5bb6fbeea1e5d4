package session

import (
	"errors"
	"net/http"
	"slices"

	"sojourn/actors/journey"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/http/wire"
)

// maxPropertyValueBytes limits the length of a session property's value.
const maxPropertyValueBytes = 4 << 10

// visibleProperties returns the session properties that clients may read, in the order of the
// realm's allowlist.
func visibleProperties(r *api.Request, s session.Session) (wire.Properties, error) {
	names, err := visiblePropertyNames(r, s)
	if err != nil {
		return nil, err
	}
	p := make(wire.Properties, len(names))
	for i, name := range names {
		p[i] = wire.Property{Name: name, Value: s.Property(name)}
	}
	return p, nil
}

// visiblePropertyNames returns the allowlist of session properties from the session's own realm. It
// returns nil if that realm has been deleted.
func visiblePropertyNames(r *api.Request, s session.Session) ([]string, error) {
	if s.Principal.Realm == r.Realm {
		return r.Settings.SessionProperties, nil
	}
	settings, err := r.RealmSettings(s.Principal.Realm)
	switch {
	case errors.Is(err, journey.ErrNoRealm):
		return nil, nil
	case err != nil:
		return nil, err
	}
	return settings.SessionProperties, nil
}

// mapTargetNotFound returns the result of a session lookup unchanged, except that errTargetNotFound
// (an administrator named an unknown session) becomes a 400 error, as the actions on session
// properties require.
func mapTargetNotFound(sess session.Session, err error) (session.Session, error) {
	if errors.Is(err, errTargetNotFound) {
		err = api.Error{Status: http.StatusBadRequest}
	}
	return sess, err
}

// writeProperties responds with the session properties in the realm's allowlist. If names are
// given, it includes only those properties.
func writeProperties(r *api.Request, s session.Session, names ...string) error {
	all, err := visibleProperties(r, s)
	if err != nil {
		return err
	}
	if len(names) > 0 {
		all = slices.DeleteFunc(all, func(p wire.Property) bool { return !slices.Contains(names, p.Name) })
	}
	return r.WriteOK(wire.AppendProperties(r.Buf[:0], all))
}

// getProperties responds with all properties of the requested session that are in the realm's
// allowlist.
func getProperties(r *api.Request) error {
	sess, err := mapTargetNotFound(targetSession(r))
	if err != nil {
		return err
	}
	return writeProperties(r, sess)
}

// getNamedProperties responds with the session properties that the request body names, limited to
// the realm's allowlist.
func getNamedProperties(r *api.Request) error {
	sess, names, err := parsePropertyNamesRequest(r)
	if err != nil {
		return err
	}
	return writeProperties(r, sess, names...)
}

// parsePropertyNamesRequest parses a request body that lists property names. It returns the target
// session, after authorizing the caller, and the names.
func parsePropertyNamesRequest(r *api.Request) (session.Session, []string, error) {
	body, err := r.Body()
	if err != nil {
		return session.Session{}, nil, err
	}
	bodyToken, names, err := wire.PropertyNames(body)
	if err != nil {
		return session.Session{}, nil, err
	}
	sess, err := mapTargetNotFound(authorizeTarget(r, session.TokenID(bodyToken)))
	return sess, names, err
}

// getPropertyNames responds with the names of the session properties that clients may read.
func getPropertyNames(r *api.Request) error {
	sess, err := mapTargetNotFound(targetSession(r))
	if err != nil {
		return err
	}
	names, err := visiblePropertyNames(r, sess)
	if err != nil {
		return err
	}
	b := append(r.Buf[:0], `{"properties":`...)
	return r.WriteOK(append(wire.AppendValue(b, names), '}'))
}

// updateProperties sets the session properties in the request body, and responds with all
// properties in the realm's allowlist.
func (h *handler) updateProperties(r *api.Request) error {
	sess, err := h.changeProperties(r)
	if err != nil {
		return err
	}
	return writeProperties(r, sess)
}

// setProperties sets the session properties in the request body and responds with {"success":true},
// as API version 1 does.
func (h *handler) setProperties(r *api.Request) error {
	if _, err := h.changeProperties(r); err != nil {
		return err
	}
	return api.WriteSuccess(r)
}

// changeProperties authorizes the caller, stores the session properties in the request body, and
// returns the updated session.
func (h *handler) changeProperties(r *api.Request) (session.Session, error) {
	body, err := r.Body()
	if err != nil {
		return session.Session{}, err
	}
	bodyToken, properties, err := wire.SessionProperties(body)
	if err != nil {
		return session.Session{}, err
	}
	sess, err := mapTargetNotFound(authorizeTarget(r, session.TokenID(bodyToken)))
	if err != nil {
		return session.Session{}, err
	}
	changes := make(map[string]string, len(properties))
	for _, p := range properties {
		if len(p.Value) > maxPropertyValueBytes {
			return session.Session{}, api.BadRequest("The value of " + api.Shorten(p.Name) + " is too long")
		}
		changes[p.Name] = p.Value
	}
	return h.applyProperties(r, sess, changes)
}

// deleteProperties removes the session properties that the request body names.
func (h *handler) deleteProperties(r *api.Request) error {
	sess, names, err := parsePropertyNamesRequest(r)
	if err != nil {
		return err
	}
	changes := make(map[string]string, len(names))
	for _, name := range names {
		changes[name] = ""
	}
	if _, err := h.applyProperties(r, sess, changes); err != nil {
		return err
	}
	return api.WriteSuccess(r)
}

// applyProperties stores changes to a session's properties. It returns 403 if a property is not in
// the realm's allowlist or is one that only the server may set.
func (h *handler) applyProperties(r *api.Request, sess session.Session, changes map[string]string) (session.Session, error) {
	if len(changes) == 0 {
		return session.Session{}, api.BadRequest("The body must contain at least one session property")
	}
	names, err := visiblePropertyNames(r, sess)
	if err != nil {
		return session.Session{}, err
	}
	for name := range changes {
		if !slices.Contains(names, name) || session.IsProtectedProperty(name) {
			return session.Session{}, api.ErrForbidden
		}
	}
	return h.Store.SetProperties(r.AuditContext(r.Context()), sess, changes, r.CallerID)
}
