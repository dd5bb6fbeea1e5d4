package admin

import (
	"encoding/json"
	"errors"
	"slices"

	"sojourn/actors/chain"
	"sojourn/http/api"
	"sojourn/http/service/config"
	"sojourn/http/wire"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// chainOperations returns PingAM's operations on authentication chains and modules.
func (c Config) chainOperations() []api.Operation {
	const modulesPath = "authentication/modules"
	chains := documentHandler{Config: c, kind: realm.KindAuthChain, allowCreate: true, render: renderChain, parse: parseChain}
	modules := documentHandler{Config: c, kind: realm.KindAuthModule, render: c.renderModule, parse: parseModule}
	modules.prepare = func(_ Config, r *api.Request, d config.Draft) (json.RawMessage, error) {
		if d.Stored != nil && storedNodeType(realm.Document{Body: d.Stored}) != moduleTypeFromPath(r) {
			return nil, existsIfConflict(realm.ErrConflict)
		}
		return d.Prepare()
	}
	summaries := documentHandler{Config: c, kind: realm.KindAuthModule, render: renderModuleSummary}
	return append(chains.operations("authentication/chains"),
		api.Operation{Method: "POST", Path: "authentication/chains", Action: "nextdescendents", Run: chains.listAll},
		api.Operation{Method: "GET", Path: modulesPath, Run: summaries.list},
		api.Operation{Method: "POST", Path: modulesPath, Action: "nextdescendents", Run: modules.listAll},
		api.Operation{Method: "GET", Path: modulesPath + "/{type}", Run: modules.listModulesOfType},
		api.Operation{Method: "POST", Path: modulesPath + "/{type}", Action: "create", Run: modules.create},
		api.Operation{Method: "GET", Path: modulesPath + "/{type}/{id}", Run: c.requireModuleType(modules.get)},
		api.Operation{Method: "PUT", Path: modulesPath + "/{type}/{id}", Run: modules.put},
		api.Operation{Method: "DELETE", Path: modulesPath + "/{type}/{id}", Run: c.requireModuleType(modules.remove)},
	)
}

func renderChain(_ *api.Request, d realm.Document) (json.RawMessage, error) {
	return api.WithMeta(d.Body, d.ID, d.Rev, api.ResourceType{ID: "EMPTY", Name: "Authentication Configuration", Collection: true})
}

func parseChain(r *api.Request, name string) (realm.Document, error) {
	body, err := r.Body()
	if err == nil && name == "" {
		name, err = wire.Member(body, "_id")
	}
	return realm.Document{Kind: realm.KindAuthChain, Realm: r.Realm, ID: name, Body: body}, err
}

func moduleTypeFromPath(r *api.Request) string { return r.Path[2] }

// renderModule returns a module with null for its secrets, as PingAM does.
func (c Config) renderModule(_ *api.Request, d realm.Document) (json.RawMessage, error) {
	body, _ := c.Service.Kinds.Of(d.Kind).Redact(d.Body, c.NodeTypes, false)
	return api.WithMeta(body, d.ID, d.Rev, nil)
}

func renderModuleSummary(_ *api.Request, d realm.Document) (json.RawMessage, error) {
	t := chain.ModuleType(storedNodeType(d))
	return amjson.Marshal(map[string]string{"_id": d.ID, "_rev": d.Rev, "type": string(t), "typeDescription": t.Title()})
}

// parseModule returns the module in the request, with the type from the URL.
func parseModule(r *api.Request, name string) (realm.Document, error) {
	d, err := parseChain(r, name)
	if err != nil {
		return d, err
	}
	fields, err := amjson.Object(d.Body)
	if err != nil || fields == nil {
		return d, api.ErrNotJSON
	}
	d.Kind = realm.KindAuthModule
	d.Body = chain.Module{Type: chain.ModuleType(moduleTypeFromPath(r)), Settings: fields}.Encode()
	return d, nil
}

// requireModuleType makes a module count as missing if it has another type than the URL.
func (c Config) requireModuleType(run func(*api.Request) error) func(*api.Request) error {
	return func(r *api.Request) error {
		d, err := c.documents.Document(r.Context(), realm.KindAuthModule, r.Realm, api.ResourceName(r))
		switch {
		case err == nil && storedNodeType(d) != moduleTypeFromPath(r):
			return realm.ErrNoDocument
		case err != nil && !errors.Is(err, realm.ErrNoDocument):
			return err
		}
		return run(r)
	}
}

func (h documentHandler) listModulesOfType(r *api.Request) error {
	all, err := h.documents.Documents(r.Context(), h.kind, r.Realm)
	if err != nil {
		return err
	}
	return h.writeList(r, slices.DeleteFunc(all, func(d realm.Document) bool { return storedNodeType(d) != moduleTypeFromPath(r) }))
}
