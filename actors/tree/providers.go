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

// providersSection is where a journey has the identity providers of the realm that it comes from.
const providersSection = "socialIdentityProviders"

// AsksProviders reports whether the journey has a node that offers or asks the identity providers of its realm.
func (j Journey) AsksProviders() bool {
	for _, c := range j.Nodes {
		if Base(c.Type) == "SelectIdPNode" || strings.HasPrefix(Base(c.Type), "SocialProviderHandlerNode") {
			return true
		}
	}
	return false
}

// ProviderDocuments are those of the journey's providers that can be asked here. JudgeImport names the others.
func (j Journey) ProviderDocuments(r realm.Name) (all []realm.Document) {
	for _, name := range slices.Sorted(maps.Keys(j.Providers)) {
		if body, err := realm.PrepareProviderForStorage(name, j.Providers[name], nil); err == nil && len(body) <= realm.MaxDocumentBytes {
			all = append(all, realm.Document{Kind: realm.KindIdentityProvider, Realm: r, ID: name, Body: body})
		}
	}
	return all
}

func (j Journey) encodeProviders() (map[string]json.RawMessage, error) {
	out := make(map[string]json.RawMessage, len(j.Providers))
	for name, raw := range j.Providers {
		members, err := amjson.Object(raw)
		if err != nil || members == nil {
			continue // it is no provider, as its import has said
		}
		delete(members, "_rev")
		if members["_id"], err = json.Marshal(name); err != nil {
			return nil, err
		}
		if out[name], err = amjson.Marshal(members); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// providers finds those that cannot be asked. They keep no journey out, which offers the others.
func providers(j Journey) (found Report) {
	for _, name := range slices.Sorted(maps.Keys(j.Providers)) {
		if _, err := realm.DecodeIdentityProvider(name, j.Providers[name]); err != nil {
			found = append(found, Problem{Severity: Warning, Kind: KindProvider, Tree: j.Tree.Name, Text: fmt.Sprintf("skipping an identity provider: %.400v", err)})
		}
	}
	return found
}
