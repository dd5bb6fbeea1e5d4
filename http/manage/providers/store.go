package providers

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// Result describes an identity provider that was stored.
type Result struct {
	// RedirectURI is the redirect URI to register with the identity provider.
	RedirectURI string
	// Warnings report checks that failed, and Notes what remains to be done.
	Warnings, Notes []string
}

// ExistsError reports that a realm already has an identity provider with a name.
type ExistsError struct{ Realm, Name string }

func (e *ExistsError) Error() string {
	return fmt.Sprintf("realm %s already has the identity provider %s: change it with \"sojourn providers set\"", e.Realm, e.Name)
}

// IssuerError reports a discovery document that contradicts the issuer of an identity provider.
type IssuerError struct{ Reason string }

func (e *IssuerError) Error() string { return e.Reason + ": correct --issuer" }

// Add creates an identity provider from one of the Presets. It returns an *ExistsError if the name is in use.
func Add(ctx context.Context, c *client.Client, realmPath, name, preset string, o Options) (Result, error) {
	document := map[string]any{"_type": map[string]string{"_id": preset + typeSuffix}}
	if err := cmp.Or(o.CheckNew(preset), o.apply(preset+typeSuffix, document)); err != nil {
		return Result{}, err
	}
	_, err := Find(ctx, c, realmPath, name)
	if _, isNew := errors.AsType[*NotFoundError](err); !isNew {
		return Result{}, cmp.Or(err, error(&ExistsError{realmPath, name}))
	}
	return write{name: name, revision: new(""), document: document, checkIssuer: o.needsIssuerCheck()}.store(ctx, c, realmPath)
}

// Change applies options to an identity provider.
func Change(ctx context.Context, c *client.Client, realmPath string, p Provider, o Options) (Result, error) {
	document := maps.Clone(p.document)
	if err := o.apply(p.Type, document); err != nil {
		return Result{}, err
	}
	result, err := write{name: p.Name, revision: &p.Revision, document: document, checkIssuer: o.needsIssuerCheck()}.store(ctx, c, realmPath)
	if err == nil && o.Issuer != nil && o.Secret == "" && realm.WebOrigin(*o.Issuer) != realm.WebOrigin(cmp.Or(p.TokenURL, p.DiscoveryURL)) {
		result.Warnings = append(result.Warnings, "a stored client secret is not sent to another host: set the client secret again")
	}
	return result, err
}

// Import creates or replaces an identity provider with a document in the format of the REST API.
func Import(ctx context.Context, c *client.Client, realmPath, name string, document map[string]any) (Result, error) {
	return write{name: name, document: document}.store(ctx, c, realmPath)
}

func (o Options) needsIssuerCheck() bool { return o.Issuer != nil && !o.SkipCheck }

// write is an identity provider's document that is about to be stored.
type write struct {
	name        string
	revision    *string // required of the stored document; empty requires that there is none, and nil nothing
	document    map[string]any
	checkIssuer bool // make the server read the discovery document first
}

func (w write) store(ctx context.Context, c *client.Client, realmPath string) (result Result, err error) {
	body, err := json.Marshal(w.document)
	if err != nil {
		return result, err
	}
	var defaultRedirect string
	p, err := realm.DecodeIdentityProvider(w.name, body)
	if err == nil {
		defaultRedirect, err = c.ProviderRedirect(ctx, realmPath)
	}
	if err == nil && w.checkIssuer {
		result.Warnings, err = checkIssuer(ctx, c, realmPath, p, body)
	}
	if err == nil {
		err = w.put(ctx, c, realmPath, p.Type, body)
	}
	if err != nil {
		return Result{}, fmt.Errorf("store identity provider %s in realm %s: %w", w.name, realmPath, err)
	}
	result.RedirectURI, result.Notes = cmp.Or(p.RedirectURI, defaultRedirect), listNotes(p, defaultRedirect)
	return result, nil
}

func (w write) put(ctx context.Context, c *client.Client, realmPath, providerType string, body []byte) error {
	if w.revision != nil {
		return c.PutIdentityProviderIfMatch(ctx, realmPath, providerType, w.name, *w.revision, body)
	}
	_, err := c.PutIdentityProvider(ctx, realmPath, providerType, w.name, body)
	return err
}

// checkIssuer returns an *IssuerError if the identity provider's discovery document has another
// issuer, and a warning if the server cannot read the document.
func checkIssuer(ctx context.Context, c *client.Client, realmPath string, p *realm.IdentityProvider, body []byte) (warnings []string, err error) {
	result, err := c.CheckIdentityProvider(ctx, realmPath, p.Type, p.Name, body)
	switch {
	case err != nil:
		result.Message = err.Error()
	case result.Status == wire.ProviderInvalid:
		return nil, &IssuerError{result.Message}
	case result.Status == wire.ProviderUsable:
		return nil, nil
	}
	return []string{"the server cannot check the issuer: " + result.Message}, nil
}

// listNotes returns reminders of what an identity provider needs in addition to its own settings.
func listNotes(p *realm.IdentityProvider, defaultRedirect string) (notes []string) {
	if endpoint, err := url.Parse(cmp.Or(p.TokenURL, p.DiscoveryURL)); err == nil && !slices.Contains(realm.WellKnownProviderHosts(), endpoint.Host+":443") &&
		!strings.HasPrefix(defaultRedirect, endpoint.Scheme+"://"+strings.Replace(endpoint.Host, "127.0.0.1:", "localhost:", 1)+"/") { // no reminder is needed if the provider is this server
		notes = append(notes, "the server can contact this identity provider only if scripts.hosts in its configuration lists "+endpoint.Host)
	}
	if !p.Sync.Groups && len(p.Sync.GroupMapping) > 0 {
		notes = append(notes, "without --sync-groups, the group mappings apply only to groups from a mapping script")
	}
	return notes
}
