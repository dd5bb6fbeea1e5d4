package admin

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"

	"sojourn/http/api"
	"sojourn/http/service/config"
	"sojourn/internal/realm"
)

// agentOperations returns the operations on agent profiles. They must follow those of agents/OAuth2Client. Names are unique
// across types, as in PingAM.
func (c Config) agentOperations() []api.Operation {
	h := documentHandler{Config: c, kind: realm.KindAgent, render: renderWrappedAgent, parse: parseAgent, prepare: prepareAgentOfType}
	return []api.Operation{
		{Method: "GET", Path: "agents", Run: c.queryAgents},
		{Method: "POST", Path: "agents", Action: "getAllTypes", Run: listAgentTypes},
		{Method: "POST", Path: "agents", Action: "nextdescendents", Run: c.listAllAgents},
		{Method: "GET", Path: "agents/{type}", Run: c.queryAgentsOfType},
		{Method: "GET", Path: "agents/{type}/{id}", Run: c.requireAgentOfType(h.get)},
		{Method: "PUT", Path: "agents/{type}/{id}", Run: h.put},
		{Method: "DELETE", Path: "agents/{type}/{id}", Run: c.requireAgentOfType(h.remove)},
	}
}

func listAgentTypes(r *api.Request) error {
	var bodies [][]byte
	for _, t := range realm.AgentTypes() {
		bodies = append(bodies, config.EncodeValue(api.ResourceType{ID: t.ID, Name: t.Title, Collection: true}))
	}
	return api.WriteResults(r, bodies)
}

// queryAgents responds with profiles of any type. Here frodo expects _type to be only the type's ID.
func (c Config) queryAgents(r *api.Request) error {
	h := documentHandler{Config: c, kind: realm.KindAgent, render: func(_ *api.Request, d realm.Document) (json.RawMessage, error) {
		return api.WithMeta(config.EncodeValue(visibleAgentFields(d)), d.ID, d.Rev, typeOfAgent(d.Body).ID)
	}}
	return h.list(r)
}

func (c Config) listAllAgents(r *api.Request) error {
	return documentHandler{Config: c, kind: realm.KindAgent, render: renderAgent}.listAll(r)
}

// queryAgentsOfType responds with an empty list for a type that cannot be stored, because frodo asks for all of PingAM's.
func (c Config) queryAgentsOfType(r *api.Request) error {
	all, err := c.documents.Documents(r.Context(), realm.KindAgent, r.Realm)
	if err != nil {
		return err
	}
	ofType := slices.DeleteFunc(all, func(d realm.Document) bool { return typeOfAgent(d.Body).ID != requestedAgentType(r) })
	return documentHandler{render: renderAgent}.writeList(r, ofType)
}

func requestedAgentType(r *api.Request) string { return r.Path[1] }

func typeOfAgent(body []byte) realm.AgentType {
	agent, _ := realm.DecodeAgent(body) // an invalid profile has no type
	return agent.Type
}

// requireAgentOfType returns a handler that responds with 404 unless the profile has the type in the URL.
func (c Config) requireAgentOfType(run func(*api.Request) error) func(*api.Request) error {
	return func(r *api.Request) error {
		d, err := c.documents.Document(r.Context(), realm.KindAgent, r.Realm, api.ResourceName(r))
		if err != nil {
			return err
		}
		if typeOfAgent(d.Body).ID != requestedAgentType(r) {
			return realm.ErrNoDocument
		}
		return run(r)
	}
}

// parseAgent returns the profile in the request, with the type from the URL.
func parseAgent(r *api.Request, name string) (realm.Document, error) {
	if _, found := realm.FindAgentType(requestedAgentType(r)); !found {
		return realm.Document{}, api.Error{Status: http.StatusNotImplemented, Message: "Only agents of the types IdentityGatewayAgent, J2EEAgent and WebAgent can be stored"}
	}
	body, err := readTypedBody(r)
	return realm.Document{Kind: realm.KindAgent, Realm: r.Realm, ID: name, Body: body}, err
}

func prepareAgentOfType(_ Config, r *api.Request, d config.Draft) (json.RawMessage, error) {
	if stored := typeOfAgent(d.Stored).ID; d.Stored != nil && stored != requestedAgentType(r) {
		return nil, api.Error{Status: http.StatusConflict, Message: "An agent of the type " + stored + " has this name: delete it first"}
	}
	return d.Prepare()
}

func visibleAgentFields(d realm.Document) config.Object {
	fields := config.DecodeObject(d.Body)
	delete(fields, realm.AgentPasswordAttribute)
	return fields
}

func renderAgent(_ *api.Request, d realm.Document) (json.RawMessage, error) {
	return api.WithMeta(config.EncodeValue(visibleAgentFields(d)), d.ID, d.Rev, nil)
}

// renderWrappedAgent returns PingAM's format for a single profile.
func renderWrappedAgent(_ *api.Request, d realm.Document) (json.RawMessage, error) {
	fields := visibleAgentFields(d)
	wrapInherited(fields, typeOfAgent(d.Body).Section != "")
	return api.WithMeta(config.EncodeValue(fields), d.ID, d.Rev, nil)
}

// wrapInherited replaces each attribute X of a profile with {"inherited":false,"value":X}.
func wrapInherited(fields config.Object, hasSections bool) {
	for name, value := range fields {
		switch section, isObject := value.(config.Object); {
		case strings.HasPrefix(name, "_"), name == "agentgroup":
		case isObject && hasSections:
			wrapInherited(section, false)
		default:
			fields[name] = config.Object{"inherited": false, "value": value}
		}
	}
}
