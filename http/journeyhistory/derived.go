package journeyhistory

import (
	"encoding/json"

	"sojourn/actors/catalog"
	"sojourn/actors/tree"
	"sojourn/internal/realm"
)

// EffectiveJourney is like Journey, and also finds a journey that the realm has without storing it. Such a journey
// has no versions.
func (h *History) EffectiveJourney(derived catalog.Derived, name string) (_ tree.Journey, revision string) {
	return h.current.newReader(derived, name)(name)
}

// newReader returns the function that reads the journey on which a login with the given name starts, and its inner
// journeys. An unusable chain counts as missing, as in a login.
func (d definitions) newReader(derived catalog.Derived, name string) func(name string) (_ tree.Journey, revision string) {
	h := d.history
	if d.readPart(partKey{kind: realm.KindTree, id: name}) != nil {
		return d.readJourney
	}
	get, err := derived.Find(func(kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error) {
		found := realm.Document{Kind: kind, Realm: r, ID: id, Body: d.readPart(partKey{kind: kind, id: id})}
		if found.Body == nil {
			return found, realm.ErrNoDocument
		}
		return found, nil
	}, h.realm, name)
	if err != nil {
		return d.readJourney
	}
	return func(name string) (tree.Journey, string) {
		return h.decoder.assembleJourney(name, func(key partKey) json.RawMessage {
			found, _ := get(key.kind, h.realm, key.id) // a missing document has no body
			return found.Body
		})
	}
}
