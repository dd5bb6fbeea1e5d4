package tree

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// providersSection is the key under which an exported journey lists its realm's identity providers.
const providersSection = "socialIdentityProviders"

// UsesIdentityProviders reports whether the journey has a node that offers the realm's identity
// providers or signs in through one.
func (j Journey) UsesIdentityProviders() bool {
	for _, c := range j.Nodes {
		if BaseType(c.Type) == "SelectIdPNode" || strings.HasPrefix(BaseType(c.Type), "SocialProviderHandlerNode") {
			return true
		}
	}
	return false
}

// ProviderDocuments returns the documents that store the journey's identity providers in realm r.
// It skips unusable providers, which ValidateImport reports.
func (j Journey) ProviderDocuments(r realm.Name) (docs []realm.Document) {
	for _, name := range slices.Sorted(maps.Keys(j.Providers)) {
		if body, err := realm.PrepareProviderForStorage(name, j.Providers[name], nil); err == nil && len(body) <= realm.MaxDocumentBytes {
			docs = append(docs, realm.Document{Kind: realm.KindIdentityProvider, Realm: r, ID: name, Body: body})
		}
	}
	return docs
}

// encodeProviders returns the journey's identity providers by name, in the export format of frodo,
// a command-line tool for PingAM.
func (j Journey) encodeProviders() (map[string]json.RawMessage, error) {
	out := make(map[string]json.RawMessage, len(j.Providers))
	for name, raw := range j.Providers {
		fields, err := amjson.Object(raw)
		if err != nil || fields == nil {
			continue // skip a malformed provider, which the import has already reported
		}
		delete(fields, "_rev")
		if fields["_id"], err = json.Marshal(name); err != nil {
			return nil, err
		}
		if out[name], err = amjson.Marshal(fields); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// validateProviders reports the journey's identity providers whose configuration is unusable. These
// are only warnings, because the journey can still offer the other providers.
func validateProviders(j Journey) (report Report) {
	for _, name := range slices.Sorted(maps.Keys(j.Providers)) {
		if _, err := realm.DecodeIdentityProvider(name, j.Providers[name]); err != nil {
			report = append(report, Problem{Severity: Warning, Kind: KindProvider, Tree: j.Tree.Name, Text: fmt.Sprintf("skipping an identity provider: %.400v", err)})
		}
	}
	return report
}
