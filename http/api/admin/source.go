package admin

import (
	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// getConfigSource responds with the kinds of configuration that are loaded from files, and are
// therefore read-only in the API. It does not read the store.
func (c Config) getConfigSource(r *api.Request) error {
	source := wire.ConfigSource{ReadOnly: []string{}}
	for _, kind := range append(realm.RealmScopedKinds(), realm.KindRealm, realm.KindGlobal) {
		if c.Documents.Writable(kind) != nil {
			source.FromFiles, source.ReadOnly = true, append(source.ReadOnly, string(kind))
		}
	}
	return api.WriteJSON(r, source)
}
