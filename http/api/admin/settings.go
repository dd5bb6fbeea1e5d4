package admin

import (
	"encoding/json"
	"errors"
	"fmt"

	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

// settingsType is how AM names a settings document.
func settingsType(id string) any {
	switch id {
	case realm.DocumentSession:
		return api.ResourceType{ID: "session", Name: "Session"}
	case realm.DocumentProperties:
		return api.ResourceType{ID: "amSessionPropertyWhitelist", Name: "Session Property Whitelist Service"}
	case realm.DocumentValidation:
		return api.ResourceType{ID: "validation", Name: "Validation Service"}
	case realm.DocumentPlatform:
		return api.ResourceType{ID: "platform", Name: "Platform"}
	case realm.DocumentREST:
		return api.ResourceType{ID: "rest", Name: "REST APIs"}
	case realm.DocumentProvider:
		return api.ResourceType{ID: "oauth-oidc", Name: "OAuth2 Provider"}
	case realm.DocumentSojourn:
		return api.ResourceType{ID: "sojourn", Name: "Sojourn"}
	case realm.DocumentServerSession, realm.DocumentServerSecurity, realm.DocumentServerAdvanced:
		return nil // AM names none
	}
	return api.ResourceType{ID: "EMPTY", Name: "Core"}
}

func isService(id string) bool {
	return settings.DocumentPath(id) == "services/"+id
}

// settings serve the settings documents of realms, or of the whole deployment.
func (c Config) settings(global bool) []api.Operation {
	documents := settings.RealmDocumentIDs()
	if global {
		documents = settings.GlobalDocumentIDs()
	}
	operations := []api.Operation{
		{Method: "POST", Path: "services", Action: "nextdescendents", Run: func(r *api.Request) error { return c.allServices(r, documents, global) }},
	}
	for _, id := range documents {
		at := settingsAt{c, id, global}
		operations = append(operations,
			api.Operation{Method: "GET", Path: settings.DocumentPath(id), Run: at.read},
			api.Operation{Method: "PUT", Path: settings.DocumentPath(id), Run: at.put},
			api.Operation{Method: "PATCH", Path: settings.DocumentPath(id), Run: at.change},
			api.Operation{Method: "DELETE", Path: settings.DocumentPath(id), Run: at.reset})
		if isService(id) {
			operations = append(operations, api.Operation{Method: "POST", Path: settings.DocumentPath(id), Action: "nextdescendents", Run: noDescendents})
		}
		if at.optional() {
			operations = append(operations, api.Operation{Method: "POST", Path: settings.DocumentPath(id), Action: "create", Run: at.create})
		}
	}
	if !global {
		operations = append(operations, api.Operation{Method: "GET", Path: "sojourn/settings", Run: c.inForce})
	}
	return operations
}

// settingsAt is one settings document of a realm, or of the whole deployment.
type settingsAt struct {
	Config

	id     string
	global bool
}

// optional documents are made and removed by operators, and not there before. A realm has all
// others, whether they are stored or not.
func (at settingsAt) optional() bool { return !at.global && settings.IsOptional(at.id) }

func (at settingsAt) document(r *api.Request) realm.Document {
	if at.global {
		return realm.Document{Kind: realm.KindGlobal, Realm: realm.Root, ID: at.id}
	}
	return realm.Document{Kind: realm.KindSettings, Realm: r.Realm, ID: at.id}
}

// name is the document's _id: AM shows one in lists, and for properties.
func (at settingsAt) name() string {
	if settingsType(at.id) == nil {
		return "null/properties/" + at.id[len("server-"):]
	}
	return ""
}

// show is the document with every attribute, stored or not. One that is not
// stored has a revision all the same.
func (at settingsAt) show(r *api.Request, as string) (body json.RawMessage, rev string, err error) {
	stored := at.document(r)
	d, err := at.Documents.Document(r.Context(), stored.Kind, stored.Realm, at.id)
	if err != nil && !errors.Is(err, realm.ErrNoDocument) {
		return nil, "", err
	}
	layers, err := at.layers(r, stored.Realm)
	if err != nil {
		return nil, "", err
	}
	var whole json.RawMessage
	if at.global {
		whole, err = layers.RenderGlobalDocument(at.id)
	} else {
		whole, err = layers.RenderDocument(at.id)
	}
	if err != nil {
		return nil, "", err
	}
	if rev = d.Rev; rev == "" {
		rev = wire.Rev(whole)
	}
	body, err = api.WithMeta(whole, as, rev, settingsType(at.id))
	return body, rev, err
}

// layers are what the settings of a realm are made of now.
func (c Config) layers(r *api.Request, in realm.Name) (settings.Layers, error) {
	layers := settings.Layers{Process: c.Process}
	var err error
	if layers.Global, err = c.settingsBodies(r, realm.KindGlobal, realm.Root); err != nil {
		return layers, err
	}
	layers.Realm, err = c.settingsBodies(r, realm.KindSettings, in)
	return layers, err
}

func (c Config) settingsBodies(r *api.Request, kind realm.DocumentKind, in realm.Name) (map[string]json.RawMessage, error) {
	documents, err := c.Documents.Documents(r.Context(), kind, in)
	bodies := make(map[string]json.RawMessage, len(documents))
	for _, d := range documents {
		bodies[d.ID] = d.Body
	}
	return bodies, err
}

func (at settingsAt) read(r *api.Request) error {
	body, rev, err := at.show(r, at.name())
	if err != nil {
		return err
	}
	return api.Show(r, body, rev)
}

func (at settingsAt) put(r *api.Request) error {
	p, err := api.Precondition(r)
	if err != nil {
		return err
	}
	made, err := at.store(r, p)
	if err != nil {
		return err
	}
	return at.answer(r, made && at.optional())
}

func (at settingsAt) create(r *api.Request) error {
	_, err := at.store(r, realm.Precondition{IfNoneMatch: true})
	if errors.Is(err, realm.ErrConflict) {
		err = errExists
	}
	if err != nil {
		return err
	}
	return at.answer(r, true)
}

func (at settingsAt) store(r *api.Request, p realm.Precondition) (made bool, err error) {
	body, err := r.Body()
	if err != nil {
		return false, err
	}
	d := at.document(r)
	if d.Body, err = at.stored(r, body); err != nil {
		return false, err
	}
	if at.id == realm.DocumentProvider {
		was, err := at.Documents.Document(r.Context(), d.Kind, d.Realm, d.ID)
		if err != nil && !errors.Is(err, realm.ErrNoDocument) {
			return false, err
		}
		if d.Body, err = settings.KeepSubject(d.Body, was.Body); err != nil {
			return false, err
		}
	}
	_, made, err = at.Config.store(r, d, p)
	return made, err
}

// change lays a merge patch (RFC 7396) over what is stored: AM has only put, with
// which of two people who change two settings at once one loses.
func (at settingsAt) change(r *api.Request) error {
	patch, err := r.Body()
	if err != nil {
		return err
	}
	if patch, err = api.WithoutMeta(patch, false); err != nil {
		return api.ErrNotJSON
	}
	_, _, err = at.amend(r, at.document(r), func(now json.RawMessage) (json.RawMessage, error) {
		if now == nil && at.optional() {
			return nil, realm.ErrNoDocument
		}
		return at.stored(r, merged(now, patch))
	})
	if err != nil {
		return err
	}
	return at.answer(r, false)
}

// merged is a document with a merge patch laid over it: an object is merged member
// by member, null removes one, all else takes the place of what is there.
func merged(document, patch json.RawMessage) json.RawMessage {
	var members, changes map[string]json.RawMessage
	if json.Unmarshal(patch, &changes) != nil || changes == nil {
		return patch
	}
	if json.Unmarshal(document, &members) != nil || members == nil {
		members = map[string]json.RawMessage{}
	}
	for name, change := range changes {
		if string(change) == "null" {
			delete(members, name)
			continue
		}
		members[name] = merged(members[name], change)
	}
	body, err := amjson.Marshal(members)
	if err != nil {
		panic(err) // they were JSON a moment ago
	}
	return body
}

// stored is a new body of the document as it is to be stored: without AM's secrets. It is
// refused when a realm's settings would be at fault with it.
func (at settingsAt) stored(r *api.Request, body json.RawMessage) (json.RawMessage, error) {
	if err := at.judge(r, body); err != nil {
		return nil, err
	}
	plain, err := api.WithoutMeta(body, false)
	if err != nil {
		return nil, api.ErrNotJSON
	}
	return settings.Layers{Process: at.Process}.PrepareForStorage(at.id, plain, at.global)
}

// reset removes the document: what is weaker holds again, and one that is optional is gone.
func (at settingsAt) reset(r *api.Request) error {
	if err := at.judge(r, nil); err != nil {
		return err
	}
	p, err := api.Precondition(r)
	if err != nil {
		return err
	}
	was, rev, err := at.show(r, at.name())
	if err != nil {
		return err
	}
	d := at.document(r)
	if _, err := at.Documents.DeleteDocument(r.Context(), d.Kind, d.Realm, d.ID, p); err != nil {
		return err
	}
	if at.optional() {
		return api.Show(r, was, rev)
	}
	return at.answer(r, false)
}

func (at settingsAt) answer(r *api.Request, made bool) error {
	shown, rev, err := at.show(r, at.name())
	if err != nil {
		return err
	}
	return api.Written(r, shown, rev, made, "")
}

// judge returns the first fault that settings would have with another body in
// the document's place, and do not have as they are. A document of the whole
// deployment is judged with each realm's own.
func (at settingsAt) judge(r *api.Request, body json.RawMessage) error {
	realms := []realm.Name{r.Realm}
	if at.global {
		documents, err := at.Documents.Documents(r.Context(), realm.KindRealm, realm.Root)
		if err != nil {
			return err
		}
		realms = []realm.Name{realm.Root}
		for _, d := range documents {
			realms = append(realms, realm.Name(d.ID))
		}
	}
	for _, name := range realms {
		now, err := at.layers(r, name)
		if err != nil {
			return err
		}
		was, before := now.Settings()
		in := now.Realm
		if at.global {
			in = now.Global
		}
		in[at.id] = body
		is, after := now.Settings()
		if fault := added(settingFaults(before), settingFaults(after)); fault != nil {
			if name != r.Realm {
				fault.Detail += fmt.Sprintf(" (settings of realm %s)", name)
			}
			return fault
		}
		if err := at.checkNewFeatures(&was, &is); err != nil {
			return err
		}
	}
	return nil
}

// settingFaults takes joined errors apart.
func settingFaults(err error) []*realm.SettingError {
	var (
		one  *realm.SettingError
		many interface{ Unwrap() []error }
	)
	switch {
	case errors.As(err, &many):
		var all []*realm.SettingError
		for _, e := range many.Unwrap() {
			all = append(all, settingFaults(e)...)
		}
		return all
	case errors.As(err, &one):
		return []*realm.SettingError{one}
	}
	return nil
}

// added is the first fault that was not there before.
func added(before, after []*realm.SettingError) *realm.SettingError {
	known := map[realm.SettingError]bool{}
	for _, fault := range before {
		known[*fault] = true
	}
	for _, fault := range after {
		if !known[*fault] {
			return fault
		}
	}
	return nil
}

// allServices lists the services that there are, as frodo asks for them.
func (c Config) allServices(r *api.Request, documents []string, global bool) error {
	var bodies [][]byte
	for _, id := range documents {
		if !isService(id) {
			continue
		}
		body, _, err := (settingsAt{c, id, global}).show(r, id)
		if errors.Is(err, realm.ErrNoDocument) {
			continue
		}
		if err != nil {
			return err
		}
		bodies = append(bodies, body)
	}
	return api.AnswerResults(r, bodies)
}

// noDescendents answers for a service: none has anything below it.
func noDescendents(r *api.Request) error { return api.AnswerResults(r, nil) }

func (c Config) inForce(r *api.Request) error {
	layers, err := c.layers(r, r.Realm)
	if err != nil {
		return err
	}
	all, err := layers.EffectiveSettings()
	if err != nil {
		return err
	}
	bodies := make([][]byte, len(all))
	for i, s := range all {
		body, err := amjson.Marshal(wire.SettingInForce{
			ID: s.Document + "." + s.Path, Document: s.Document, Setting: s.Path, Value: s.Value, Origin: string(s.Origin),
		})
		if err != nil {
			return err
		}
		bodies[i] = body
	}
	return api.AnswerList(r, bodies)
}
