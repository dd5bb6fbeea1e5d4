package admin

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"log/slog"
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

// scriptOperations returns the operations of the scripts endpoint.
func (c Config) scriptOperations() []api.Operation {
	h := documentHandler{Config: c, kind: realm.KindScript, render: renderScript, parse: c.parseScript}
	return []api.Operation{
		{Method: "GET", Run: h.list},
		{Method: "POST", Action: "create", Run: h.create},
		{Method: "POST", Action: "validate", Run: c.validateScript},
		{Method: "GET", Path: "{id}", Run: h.getScript},
		{Method: "PUT", Path: "{id}", Run: h.put},
		{Method: "DELETE", Path: "{id}", Run: c.deleteScript},
	}
}

// getScript responds with a stored script. It falls back to the default scripts that ship with
// PingAM, because journeys refer to them by ID.
func (h documentHandler) getScript(r *api.Request) error {
	d, err := h.Documents.Document(r.Context(), h.kind, r.Realm, api.ResourceName(r))
	if stock, ok := script.Builtin(api.ResourceName(r)); ok && errors.Is(err, realm.ErrNoDocument) {
		d = realm.Document{ID: api.ResourceName(r), Rev: "0"}
		d.Body, err = json.Marshal(map[string]any{
			"name": stock.Name, "script": stock.Text, "language": "JAVASCRIPT", "context": cmp.Or(stock.Context, script.DecisionContext),
			"evaluatorVersion": cmp.Or(stock.Evaluator, "1.0"), "default": true, "description": "",
		})
	}
	return h.writeDocument(r, d, err)
}

// renderScript converts a stored script to PingAM's JSON format.
func renderScript(_ *api.Request, d realm.Document) (json.RawMessage, error) {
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

// parseScript validates the script in the request body and returns the document to store. It
// returns 409 if another script in the realm has the same name.
func (c Config) parseScript(r *api.Request, id string) (realm.Document, error) {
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
	var previous tree.Script
	for _, d := range documents {
		if d.ID == id {
			if other, err := tree.DecodeScript(d.Body); err == nil {
				previous = other
			}
			continue
		}
		if name, err := wire.Member(d.Body, "name"); err == nil && name == s.Name { // read only the name, to avoid decoding each script's source
			return realm.Document{}, api.Error{Status: http.StatusConflict, Message: "Script with name " + api.Shorten(s.Name) + " already exist in the realm"}
		}
	}
	setAuthorAttributes(r, &s, previous)
	s.ID = id
	if _, err := c.collectScriptWarnings(r, r.Logger(), s); err != nil {
		return realm.Document{}, err
	}
	raw, err := tree.EncodeScript(s)
	if err != nil {
		return realm.Document{}, err
	}
	stored, err := api.WithoutMeta(raw, false)
	return realm.Document{Kind: realm.KindScript, Realm: r.Realm, ID: id, Body: stored}, err
}

// decodeScript decodes the script in a request body. Invalid UTF-8 in the base64-encoded source is
// replaced with U+FFFD, as in PingAM.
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

// validateScript checks the script in the request body without storing it, and responds with its
// errors in PingAM's format.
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
	problems, err := c.CheckDraft(r.Context(), s, decodeScripts(documents))
	if err != nil {
		return err
	}
	type scriptError struct {
		Line    int    `json:"line"`
		Column  int    `json:"column"`
		Message string `json:"message"`
	}
	resp := struct {
		Success bool          `json:"success"`
		Errors  []scriptError `json:"errors,omitempty"`
	}{Success: len(problems) == 0}
	for _, f := range problems {
		if f.Script != s.Name { // the error is in a library that the script loads
			f = &script.Error{Text: f.Error()}
		}
		resp.Errors = append(resp.Errors, scriptError{max(f.Line, 1), max(f.Column, 1), f.Text})
	}
	raw, err := json.Marshal(resp)
	if err != nil {
		return err
	}
	return r.WriteOK(raw)
}

// decodeScripts decodes stored script documents and skips those that are invalid.
func decodeScripts(documents []realm.Document) []tree.Script {
	var all []tree.Script
	for _, d := range documents {
		if s, err := tree.DecodeScript(d.Body); err == nil {
			all = append(all, s)
		}
	}
	return all
}

// collectScriptWarnings validates scripts, and logs and returns their errors as warnings. Scripts
// with errors are stored anyway, as in PingAM.
func (c Config) collectScriptWarnings(r *api.Request, log *slog.Logger, scripts ...tree.Script) (warnings []string, err error) {
	libraries := scripts
	if slices.ContainsFunc(scripts, func(s tree.Script) bool { return script.MayRequireLibraries(s.Text) }) {
		stored, err := c.Documents.Documents(r.Context(), realm.KindScript, r.Realm)
		if err != nil {
			return nil, err
		}
		libraries = append(decodeScripts(stored), scripts...)
	}
	for _, s := range scripts {
		problems, err := c.CheckScript(r.Context(), s, libraries)
		if err != nil {
			log.WarnContext(r.Context(), "stored a script without validating it", "script", s.Name, "err", err)
		}
		for _, problem := range problems {
			log.WarnContext(r.Context(), "stored a script that has errors: fix it before a journey uses it", "script", s.Name, "err", problem)
			warnings = append(warnings, problem.Error())
		}
	}
	slices.Sort(warnings)
	return slices.Compact(warnings), nil
}

// setAuthorAttributes sets PingAM's attributes for who created and last modified a script and when,
// overwriting values from the client. The creation attributes of the previous version are kept.
func setAuthorAttributes(r *api.Request, s *tree.Script, previous tree.Script) {
	by := json.RawMessage(wire.AppendString(nil, r.CallerID))
	at := json.RawMessage(wire.AppendValue(nil, float64(r.Now.UnixMilli())))
	s.Attributes["createdBy"], s.Attributes["creationDate"] = by, at
	s.Attributes["lastModifiedBy"], s.Attributes["lastModifiedDate"] = by, at
	for _, name := range [...]string{"createdBy", "creationDate"} {
		if value, ok := previous.Attributes[name]; ok {
			s.Attributes[name] = value
		}
	}
}

// deleteScript deletes a script and responds with only its ID, as PingAM does. It returns 409 if
// the script is still in use.
func (c Config) deleteScript(r *api.Request) error {
	p, err := api.ParsePrecondition(r)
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
		if strings.EqualFold(n.ScriptID(), id) {
			return api.Error{Status: http.StatusConflict, Message: "The script is used by node " + d.ID + ": change or delete the node first"}
		}
	}
	if err := c.checkScriptUnused(r, id); err != nil {
		return err
	}
	if _, err := c.Documents.DeleteDocument(r.Context(), realm.KindScript, r.Realm, id, p); err != nil {
		return err
	}
	return r.WriteOK(append(wire.AppendString(append(r.Buf[:0], `{"_id":`...), id), '}'))
}

// checkScriptUnused returns a 409 error if the OpenID provider settings, an OAuth client or an
// identity provider uses the script. PingAM's default scripts can always be deleted, because a
// built-in version replaces them.
func (c Config) checkScriptUnused(r *api.Request, id string) error {
	if _, stock := script.Builtin(id); stock {
		return nil
	}
	if p := r.Settings.Provider; p != nil && (strings.EqualFold(p.ClaimsScript, id) || strings.EqualFold(p.AccessTokens.Script, id)) {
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
		if client, err := settings.DecodeStoredClient(d.ID, d.Body); err == nil && client.Overrides != nil &&
			(strings.EqualFold(client.Overrides.ClaimsScript, id) || strings.EqualFold(client.Overrides.AccessTokenScript, id)) {
			return api.Error{Status: http.StatusConflict, Message: "The script is used by client " + api.Shorten(d.ID) + ": change or delete the client first"}
		}
	}
	return nil
}
