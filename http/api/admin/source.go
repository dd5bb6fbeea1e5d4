package admin

import (
	"sojourn/http/api"
	"sojourn/http/wire"
)

// getConfigSource responds with the kinds of configuration that are loaded from files, and are
// therefore read-only in the API. It does not read the store.
func (c Config) getConfigSource(r *api.Request) error {
	source := wire.ConfigSource{ReadOnly: []string{}}
	for _, kind := range c.Service.Kinds {
		if c.Service.Writable(kind.Name) != nil {
			source.FromFiles = true
			source.ReadOnly = append(source.ReadOnly, string(kind.Name))
		}
	}
	if c.InvalidFiles != nil {
		source.Errors = c.InvalidFiles()
	}
	return api.WriteJSON(r, source)
}
