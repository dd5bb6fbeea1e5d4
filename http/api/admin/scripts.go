package admin

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/google/uuid"

	"sojourn/actors/script"
	"sojourn/actors/tree"
	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

// scripts are those of a realm. One that nodes name stays.
func (c Config) scripts() []api.Operation {
	k := documents{Config: c, kind: realm.KindScript, show: showScript, read: c.readScript}
	return []api.Operation{
		{Method: "GET", Run: k.list},
		{Method: "POST", Action: "create", Run: k.create},
		{Method: "POST", Action: "validate", Run: c.validateScript},
		{Method: "GET", Path: "{id}", Run: k.getScript},
		{Method: "PUT", Path: "{id}", Run: k.put},
		{Method: "DELETE", Path: "{id}", Run: c.deleteScript},
	}
}

// getScript shows one, also of those that every AM has: trees name them.
func (k documents) getScript(r *api.Request) error {
	d, err := k.Documents.Document(r.Context(), k.kind, r.Realm, api.ResourceName(r))
	if stock, ok := script.Builtin(api.ResourceName(r)); ok && errors.Is(err, realm.ErrNoDocument) {
		d = realm.Document{ID: api.ResourceName(r), Rev: "0"}
		d.Body, err = json.Marshal(map[string]any{
			"name": stock.Name, "script": stock.Text, "language": "JAVASCRIPT", "context": cmp.Or(stock.Context, script.DecisionContext),
			"evaluatorVersion": cmp.Or(stock.Evaluator, "1.0"), "default": true, "description": "",
		})
	}
	return k.shown(r, d, err)
}

func showScript(_ *api.Request, d realm.Document) (json.RawMessage, error) {
	s, err := tree.DecodeScript(d.Body)
	if err != nil {
		return nil, err
	}
	s.ID = d.ID
	raw, err := tree.EncodeScript(s)
	if err != nil {
		return nil, err
	}
	return api.WithMeta(raw, d.ID, d.Rev, nil)
}

// readScript reads a request's body as a script. Two scripts of a realm have two names.
func (c Config) readScript(r *api.Request, id string) (realm.Document, error) {
	body, err := r.Body()
	if err != nil {
		return realm.Document{}, err
	}
	s, err := decodeScript(body)
	if err != nil {
		return realm.Document{}, err
	}
	if id == "" {
		if id = s.ID; id == "" {
			id = uuid.NewString()
		}
	}
	switch {
	case !tree.IsScriptID(id):
		return realm.Document{}, api.BadRequest("The script's id must be a UUID")
	case s.Text == "":
		return realm.Document{}, api.InvalidAttribute("script", "")
	case s.Name == "":
		return realm.Document{}, api.InvalidAttribute("name", "")
	}
	documents, err := c.Documents.Documents(r.Context(), realm.KindScript, r.Realm)
	if err != nil {
		return realm.Document{}, err
	}
	var earlier tree.Script
	for _, d := range documents {
		if d.ID == id {
			if other, err := tree.DecodeScript(d.Body); err == nil {
				earlier = other
			}
			continue
		}
		if name, err := wire.Member(d.Body, "name"); err == nil && name == s.Name { // the text is not looked at
			return realm.Document{}, api.Error{Status: http.StatusConflict, Message: "Script with name " + api.Shorten(s.Name) + " already exist in the realm"}
		}
	}
	stamp(r, &s, earlier)
	s.ID = id
	if _, err := c.warn(r, s); err != nil {
		return realm.Document{}, err
	}
	raw, err := tree.EncodeScript(s)
	if err != nil {
		return realm.Document{}, err
	}
	stored, err := api.WithoutMeta(raw, false)
	return realm.Document{Kind: realm.KindScript, Realm: r.Realm, ID: id, Body: stored}, err
}

// decodeScript reads a script of a request. Where its base64 does not hold UTF-8, the letters that cannot be
// read are U+FFFD, as in AM.
func decodeScript(body []byte) (tree.Script, error) {
	s, err := tree.DecodeScript(body)
	if err != nil {
		return s, definitionError(err)
	}
	if raw, err := base64.StdEncoding.DecodeString(s.Text); err == nil && !utf8.Valid(raw) {
		s.Text = strings.ToValidUTF8(string(raw), "\ufffd")
	}
	return s, nil
}

// validateScript says what keeps a script from running, in AM's form.
func (c Config) validateScript(r *api.Request) error {
	body, err := r.Body()
	if err != nil {
		return err
	}
	s, err := decodeScript(body)
	if err != nil {
		return err
	}
	if s.Text == "" {
		return api.InvalidAttribute("script", "")
	}
	documents, err := c.Documents.Documents(r.Context(), realm.KindScript, r.Realm)
	if err != nil {
		return err
	}
	faults, err := c.JudgeDraft(r.Context(), s, scriptsOf(documents))
	if err != nil {
		return err
	}
	type fault struct {
		Line    int    `json:"line"`
		Column  int    `json:"column"`
		Message string `json:"message"`
	}
	answer := struct {
		Success bool    `json:"success"`
		Errors  []fault `json:"errors,omitempty"`
	}{Success: len(faults) == 0}
	for _, f := range faults {
		if f.Script != s.Name { // a library that it loads
			f = &script.Error{Text: f.Error()}
		}
		answer.Errors = append(answer.Errors, fault{max(f.Line, 1), max(f.Column, 1), f.Text})
	}
	raw, err := json.Marshal(answer)
	if err != nil {
		return err
	}
	return r.Answer(raw)
}

func scriptsOf(documents []realm.Document) []tree.Script {
	var all []tree.Script
	for _, d := range documents {
		if s, err := tree.DecodeScript(d.Body); err == nil {
			all = append(all, s)
		}
	}
	return all
}

// warn returns what keeps scripts from running that are stored all the same, as AM does, and tells the
// operator.
func (c Config) warn(r *api.Request, scripts ...tree.Script) (texts []string, err error) {
	beside := scripts
	if slices.ContainsFunc(scripts, func(s tree.Script) bool { return script.MayRequireLibraries(s.Text) }) {
		stored, err := c.Documents.Documents(r.Context(), realm.KindScript, r.Realm)
		if err != nil {
			return nil, err
		}
		beside = append(scriptsOf(stored), scripts...)
	}
	for _, s := range scripts {
		faults, err := c.JudgeScript(r.Context(), s, beside)
		if err != nil {
			r.Logger().WarnContext(r.Context(), "stored a script without validating it", "script", s.Name, "err", err)
		}
		for _, fault := range faults {
			r.Logger().WarnContext(r.Context(), "stored a script that has errors: fix it before a journey uses it", "script", s.Name, "err", fault)
			texts = append(texts, fault.Error())
		}
	}
	slices.Sort(texts)
	return slices.Compact(texts), nil
}

// stamp notes who wrote a script and when, in AM's names. What a client says
// about that is written over.
func stamp(r *api.Request, s *tree.Script, earlier tree.Script) {
	by := json.RawMessage(wire.AppendString(nil, r.By))
	at := json.RawMessage(wire.AppendValue(nil, float64(r.Now.UnixMilli())))
	s.Attributes["createdBy"], s.Attributes["creationDate"] = by, at
	s.Attributes["lastModifiedBy"], s.Attributes["lastModifiedDate"] = by, at
	for _, name := range [...]string{"createdBy", "creationDate"} {
		if value, ok := earlier.Attributes[name]; ok {
			s.Attributes[name] = value
		}
	}
}

// deleteScript answers with the id alone, as AM does. A script that nodes name
// stays.
func (c Config) deleteScript(r *api.Request) error {
	p, err := api.Precondition(r)
	if err != nil {
		return err
	}
	id := api.ResourceName(r)
	nodes, err := c.Documents.Documents(r.Context(), realm.KindNode, r.Realm)
	if err != nil {
		return err
	}
	for _, d := range nodes {
		n, err := tree.DecodeNode(d.Body)
		if err != nil {
			continue
		}
		if namesScript(n, id) {
			return api.Error{Status: http.StatusConflict, Message: "The script is used by node " + d.ID + ": change or delete the node first"}
		}
	}
	if err := c.servesOthers(r, id); err != nil {
		return err
	}
	if _, err := c.Documents.DeleteDocument(r.Context(), realm.KindScript, r.Realm, id, p); err != nil {
		return err
	}
	return r.Answer(append(wire.AppendString(append(r.Buf[:0], `{"_id":`...), id), '}'))
}

// servesOthers is an error where a script tells applications of users, or reads what an identity provider tells.
// In the place of AM's own comes what is built in.
func (c Config) servesOthers(r *api.Request, id string) error {
	if _, stock := script.Builtin(id); stock {
		return nil
	}
	if p := r.Settings.Provider; p != nil && strings.EqualFold(p.ClaimsScript, id) {
		return api.Error{Status: http.StatusConflict, Message: "The script is used by the OAuth2 provider: remove it from the oauth-oidc settings first"}
	}
	for _, p := range r.Settings.IdentityProviders {
		if strings.EqualFold(p.TransformScript, id) {
			return api.Error{Status: http.StatusConflict, Message: "The script is used by identity provider " + p.Name + ": change or delete the identity provider first"}
		}
	}
	clients, err := c.Documents.Documents(r.Context(), realm.KindClient, r.Realm)
	if err != nil {
		return err
	}
	for _, d := range clients {
		if one, err := settings.DecodeStoredClient(d.ID, d.Body); err == nil && one.Overrides != nil && strings.EqualFold(one.Overrides.ClaimsScript, id) {
			return api.Error{Status: http.StatusConflict, Message: "The script is used by client " + api.Shorten(d.ID) + ": change or delete the client first"}
		}
	}
	return nil
}

func namesScript(n tree.Config, id string) bool {
	var named string
	return json.Unmarshal(n.Attributes["script"], &named) == nil && strings.EqualFold(named, id)
}
