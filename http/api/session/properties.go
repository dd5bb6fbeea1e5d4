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

// maxPropertyValue bounds the value of a session property, in bytes.
const maxPropertyValue = 4 << 10

// listed are the properties of a session that clients may see, in the order of
// the realm's list.
func listed(r *api.Request, s session.Session) (wire.Properties, error) {
	names, err := readable(r, s)
	if err != nil {
		return nil, err
	}
	p := make(wire.Properties, len(names))
	for i, name := range names {
		p[i] = wire.Property{Name: name, Value: s.Property(name)}
	}
	return p, nil
}

// readable names the properties that clients may see: the list of the
// session's own realm, none when that realm is gone.
func readable(r *api.Request, s session.Session) ([]string, error) {
	if s.Principal.Realm == r.Realm {
		return r.Settings.SessionProperties, nil
	}
	settings, err := r.SettingsOf(s.Principal.Realm)
	switch {
	case errors.Is(err, journey.ErrNoRealm):
		return nil, nil
	case err != nil:
		return nil, err
	}
	return settings.SessionProperties, nil
}

// ofProperties has the answer that calls on properties give about another's dead
// session.
func ofProperties(found session.Session, err error) (session.Session, error) {
	if errors.Is(err, errOtherGone) {
		err = api.Error{Status: http.StatusBadRequest}
	}
	return found, err
}

// answerProperties answers with the named properties of those that the realm lists;
// with all of them when none is named.
func answerProperties(r *api.Request, s session.Session, names ...string) error {
	all, err := listed(r, s)
	if err != nil {
		return err
	}
	if len(names) > 0 {
		all = slices.DeleteFunc(all, func(p wire.Property) bool { return !slices.Contains(names, p.Name) })
	}
	return r.Answer(wire.AppendProperties(r.Buf[:0], all))
}

func properties(r *api.Request) error {
	found, err := ofProperties(asked(r))
	if err != nil {
		return err
	}
	return answerProperties(r, found)
}

func namedProperties(r *api.Request) error {
	found, names, err := readNames(r)
	if err != nil {
		return err
	}
	return answerProperties(r, found, names...)
}

// readNames reads a body that names properties, and finds their session.
func readNames(r *api.Request) (session.Session, []string, error) {
	body, err := r.Body()
	if err != nil {
		return session.Session{}, nil, err
	}
	named, names, err := wire.PropertyNames(body)
	if err != nil {
		return session.Session{}, nil, err
	}
	found, err := ofProperties(subject(r, session.TokenID(named)))
	return found, names, err
}

func propertyNames(r *api.Request) error {
	found, err := ofProperties(asked(r))
	if err != nil {
		return err
	}
	names, err := readable(r, found)
	if err != nil {
		return err
	}
	b := append(r.Buf[:0], `{"properties":`...)
	return r.Answer(append(wire.AppendValue(b, names), '}'))
}

// updateProperties changes the properties that the body names and answers with all
// that the realm lists.
func (h *handler) updateProperties(r *api.Request) error {
	found, err := h.changeProperties(r)
	if err != nil {
		return err
	}
	return answerProperties(r, found)
}

func (h *handler) setProperties(r *api.Request) error {
	if _, err := h.changeProperties(r); err != nil {
		return err
	}
	return api.Success(r)
}

func (h *handler) changeProperties(r *api.Request) (session.Session, error) {
	body, err := r.Body()
	if err != nil {
		return session.Session{}, err
	}
	named, properties, err := wire.SessionProperties(body)
	if err != nil {
		return session.Session{}, err
	}
	found, err := ofProperties(subject(r, session.TokenID(named)))
	if err != nil {
		return session.Session{}, err
	}
	changes := make(map[string]string, len(properties))
	for _, p := range properties {
		if len(p.Value) > maxPropertyValue {
			return session.Session{}, api.BadRequest("The value of " + api.Shorten(p.Name) + " is too long")
		}
		changes[p.Name] = p.Value
	}
	return h.applyProperties(r, found, changes)
}

func (h *handler) deleteProperties(r *api.Request) error {
	found, names, err := readNames(r)
	if err != nil {
		return err
	}
	changes := make(map[string]string, len(names))
	for _, name := range names {
		changes[name] = ""
	}
	if _, err := h.applyProperties(r, found, changes); err != nil {
		return err
	}
	return api.Success(r)
}

// applyProperties stores changes to the properties of a session: only those
// that the realm lists, none that the server sets itself.
func (h *handler) applyProperties(r *api.Request, found session.Session, changes map[string]string) (session.Session, error) {
	if len(changes) == 0 {
		return session.Session{}, api.BadRequest("The body must contain at least one session property")
	}
	names, err := readable(r, found)
	if err != nil {
		return session.Session{}, err
	}
	for name := range changes {
		if !slices.Contains(names, name) || session.IsProtectedProperty(name) {
			return session.Session{}, api.ErrForbidden
		}
	}
	return h.Store.SetProperties(r.Acting(r.Context()), found, changes, r.By)
}
