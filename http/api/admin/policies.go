package admin

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strings"

	"github.com/google/uuid"

	"sojourn/http/api"
	"sojourn/http/service/config"
	"sojourn/internal/filter"
	"sojourn/internal/policy"
	"sojourn/internal/realm"
)

// policyEndpoints returns PingAM's endpoints for resource types, policy sets and policies. Package authz adds the
// evaluation.
func (c Config) policyEndpoints() []api.Endpoint {
	return []api.Endpoint{
		{Name: "resourcetypes", Versions: []string{"1.0"}, Operations: c.policyOperations(realm.KindResourceType)},
		{Name: "applications", Versions: api.PolicyVersions(), Operations: c.policyOperations(realm.KindPolicySet)},
		{Name: "policies", Versions: api.PolicyVersions(), Operations: c.policyOperations(realm.KindPolicy)},
	}
}

// policyHandler serves one of these kinds, including its stock document.
type policyHandler struct{ documentHandler }

func (c Config) policyOperations(kind realm.DocumentKind) []api.Operation {
	h := policyHandler{documentHandler{
		Config: c, kind: kind, prepare: preparePolicyDocument,
		render: func(_ *api.Request, d realm.Document) (json.RawMessage, error) {
			return api.WithMeta(d.Body, d.ID, d.Rev, nil)
		},
		parse: func(r *api.Request, id string) (realm.Document, error) { return parsePolicyDocument(r, kind, id) },
	}}
	return []api.Operation{
		{Method: "GET", Run: h.list},
		{Method: "POST", Action: "create", Run: h.create},
		{Method: "GET", Path: "{id}", Run: h.get},
		{Method: "PUT", Path: "{id}", Run: h.put},
		{Method: "DELETE", Path: "{id}", Run: h.remove},
	}
}

// parsePolicyDocument reads the request body. If id is empty, the request creates the document that the body names.
func parsePolicyDocument(r *api.Request, kind realm.DocumentKind, id string) (realm.Document, error) {
	body, err := r.Body()
	d := realm.Document{Kind: kind, Realm: r.Realm, ID: id, Body: body}
	if err != nil || id != "" {
		return d, err
	}
	d.ID, _ = config.DecodeObject(body)[config.PolicyIDField(kind)].(string)
	if d.ID == "" && kind == realm.KindResourceType {
		d.ID = uuid.NewString()
	}
	if d.ID != "" && d.ID == policy.Stock(kind, r.Realm).ID {
		return d, existsIfConflict(realm.ErrConflict)
	}
	return d, nil
}

// preparePolicyDocument adds PingAM's authors and dates to a document that changes.
func preparePolicyDocument(_ Config, r *api.Request, d config.Draft) (json.RawMessage, error) {
	body, err := d.Prepare()
	if err != nil || bytes.Equal(body, d.Stored) {
		return body, err
	}
	var now any = r.Now.UnixMilli()
	if d.Kind == realm.KindPolicy {
		now = r.Now.UTC().Format("2006-01-02T15:04:05.000Z")
	}
	fields := config.DecodeObject(body)
	stored := config.DecodeObject(d.Stored)
	for key, value := range (config.Object{"createdBy": r.CallerID, "creationDate": now}) {
		if stored[key] != nil {
			value = stored[key]
		}
		fields[key] = value
	}
	fields["lastModifiedBy"] = r.CallerID
	fields["lastModifiedDate"] = now
	return config.EncodeValue(fields), nil
}

// list responds with the matching documents, sorted by name.
func (h policyHandler) list(r *api.Request) error {
	queryFilter, err := api.ParseQueryFilter(r)
	if err != nil {
		return err
	}
	documents, err := h.documents.Documents(r.Context(), h.kind, r.Realm)
	if err != nil {
		return err
	}
	if stock := policy.Stock(h.kind, r.Realm); stock.Body != nil && !slices.ContainsFunc(documents, func(d realm.Document) bool { return d.ID == stock.ID }) {
		documents = append(documents, stock)
	}
	name := func(d realm.Document) string {
		if displayName := h.Service.Kinds.Of(h.kind).DisplayName; displayName != nil {
			return displayName(d.Body)
		}
		return d.ID
	}
	slices.SortFunc(documents, func(a, b realm.Document) int { return cmp.Compare(name(a), name(b)) })
	if r.Query.Get("_sortKeys") == "-name" {
		slices.Reverse(documents)
	}
	bodies, err := h.renderAll(r, documents)
	if err != nil {
		return err
	}
	return api.WriteMatching(r, bodies, replaceLookaheads(queryFilter))
}

// replaceLookaheads turns each comparison with the regular expression "^(?!NAME$).*", by which frodo leaves out PingAM's
// internal documents, into "not equal".
func replaceLookaheads(f filter.Filter) filter.Filter {
	switch f := f.(type) {
	case filter.AllOf:
		for i, part := range f {
			f[i] = replaceLookaheads(part)
		}
	case *filter.Comparison:
		if name, ok := strings.CutPrefix(f.Value, "^(?!"); ok && f.Op == "eq" && strings.HasSuffix(name, "$).*") {
			f.Value = strings.TrimSuffix(name, "$).*")
			return filter.Not{Filter: f}
		}
	}
	return f
}

func (h policyHandler) get(r *api.Request) error {
	d, err := config.ReadWithStock(r.Context(), h.documents, h.kind, r.Realm, api.ResourceName(r))
	return h.writeDocument(r, d, err)
}

// put creates only policies, unless the request asks for a creation with If-None-Match.
func (h policyHandler) put(r *api.Request) error {
	d, err := h.parse(r, api.ResourceName(r))
	if err != nil {
		return err
	}
	p, err := api.ParsePrecondition(r)
	if err != nil {
		return err
	}
	isUpdate := h.kind != realm.KindPolicy && !p.IfNoneMatch
	if isUpdate {
		current, err := config.ReadWithStock(r.Context(), h.documents, h.kind, r.Realm, d.ID)
		if err != nil {
			return err
		}
		if stock := policy.Stock(h.kind, r.Realm); current.Rev == stock.Rev && api.MatchesRevision(p, stock.Rev) {
			p = realm.Precondition{}
		}
	}
	result, err := h.save(r, d, p)
	if err != nil {
		return err
	}
	return h.writeSaved(r, result.Document, result.Created && !isUpdate, "")
}

func (h policyHandler) remove(r *api.Request) error {
	d, err := h.deleteNamed(r)
	if errors.Is(err, realm.ErrNoDocument) && api.ResourceName(r) == policy.Stock(h.kind, r.Realm).ID {
		return api.Error{Status: http.StatusConflict, Message: "The built-in " + h.Service.Kinds.Of(h.kind).Noun + " cannot be deleted"}
	}
	return h.writeDocument(r, d, err)
}
