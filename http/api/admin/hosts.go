package admin

import (
	"cmp"
	"encoding/json"
	"errors"
	"slices"

	"sojourn/http/api"
	"sojourn/http/service/config"
	"sojourn/internal/realm"
)

// This file has what the kinds with config.Kind.NamesHosts share.

// serviceFor returns the service with the kinds that the caller may read and write.
func (c Config) serviceFor(r *api.Request) (*config.Service, error) {
	if isTopLevel, err := r.IsTopLevel(); isTopLevel || err != nil {
		return c.Service, err
	}
	return c.Service.WithoutHosts(), nil
}

// authorizeHosts checks the changes that tx makes to those kinds.
func (c Config) authorizeHosts(r *api.Request, tx *config.Tx) error {
	if !slices.ContainsFunc(tx.Writes(), func(w config.Write) bool { return c.Service.Kinds.Of(w.Kind).NamesHosts }) {
		return nil
	}
	if err := cmp.Or(r.RequireRecentLogin(), c.authorizeSettings(r, tx)); err != nil {
		return err
	}
	return c.checkDirectoryLockout(r, tx)
}

// prepareTest returns the document in the request's body as it would be stored.
func prepareTest(r *api.Request, service *config.Service, kind realm.DocumentKind) (json.RawMessage, error) {
	if err := r.RequireRecentLogin(); err != nil {
		return nil, err
	}
	body, err := r.Body()
	if err != nil {
		return nil, err
	}
	d := realm.Document{Kind: kind, Realm: r.Realm, ID: api.ResourceName(r), Body: body}
	stored, err := service.Document(r.Context(), d.Kind, d.Realm, d.ID)
	if err != nil && !errors.Is(err, realm.ErrNoDocument) {
		return nil, err
	}
	return config.Draft{Document: d, Environment: &service.Environment, Stored: stored.Body, Warn: func(string) {}}.Prepare()
}
