package admin

import (
	"cmp"
	"context"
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
	"sojourn/http/service/config"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// scriptOperations returns the operations of the scripts endpoint.
func (c Config) scriptOperations() []api.Operation {
	h := documentHandler{Config: c, kind: realm.KindScript, render: renderScript, parse: c.parseScript, prepare: Config.prepareScript}
	return []api.Operation{
		{Method: "GET", Run: h.list},
		{Method: "POST", Action: "create", Run: h.create},
		{Method: "POST", Action: "validate", Run: c.validateScript},
		{Method: "GET", Path: "{id}", Run: h.getScript},
		{Method: "PUT", Path: "{id}", Run: h.put},
		{Method: "DELETE", Path: "{id}", Run: h.deleteScript},
	}
}

// getScript responds with a stored script. It falls back to the default scripts that ship with
// PingAM, because journeys refer to them by ID.
func (h documentHandler) getScript(r *api.Request) error {
	d, err := h.documents.Document(r.Context(), h.kind, r.Realm, api.ResourceName(r))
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

// parseScript validates the script in the request body and returns its document.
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
	s.ID = id
	if _, err := c.checkScripts(r.Context(), r.Realm, r.Logger(), s); err != nil {
		return realm.Document{}, err
	}
	return realm.Document{Kind: realm.KindScript, Realm: r.Realm, ID: id, Body: body}, nil
}

// prepareScript returns the body to store for a script. Like PingAM, it returns 409 if the script gets the name
// of another, upon which the frodo tool chooses a new one. Only the names of libraries must really be unique.
func (c Config) prepareScript(r *api.Request, d config.Draft) (json.RawMessage, error) {
	s, err := decodeScript(d.Body)
	if err != nil {
		return nil, err
	}
	previous, _ := tree.DecodeScript(d.Stored) // a new script has no name or author
	if s.Name != previous.Name {
		if isTaken, err := c.Service.HasScriptNamed(r.Context(), d.Realm, s.Name); err != nil {
			return nil, err
		} else if isTaken {
			return nil, api.Error{Status: http.StatusConflict, Message: "Script with name " + api.Shorten(s.Name) + " already exist in the realm"}
		}
	}
	setAuthorAttributes(r, &s, previous)
	s.ID = d.ID
	if d.Body, err = tree.EncodeScript(s); err != nil {
		return nil, err
	}
	return d.Prepare()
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
	documents, err := c.documents.Documents(r.Context(), realm.KindScript, r.Realm)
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

// checkScripts validates scripts, and logs and returns their errors as warnings. Scripts
// with errors are stored anyway, as in PingAM.
func (c Config) checkScripts(ctx context.Context, in realm.Name, log *slog.Logger, scripts ...tree.Script) (warnings []string, err error) {
	libraries := scripts
	if slices.ContainsFunc(scripts, func(s tree.Script) bool { return script.MayRequireLibraries(s.Text) }) {
		stored, err := c.Service.Libraries(ctx, in)
		if err != nil {
			return nil, err
		}
		libraries = append(stored, scripts...)
	}
	for _, s := range scripts {
		problems, err := c.CheckScript(ctx, s, libraries)
		if err != nil {
			log.WarnContext(ctx, "stored a script without validating it", "script", s.Name, "err", err)
		}
		for _, problem := range problems {
			log.WarnContext(ctx, "stored a script that has errors: fix it before a journey uses it", "script", s.Name, "err", problem)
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

// deleteScript deletes a script and responds with only its ID, as PingAM does.
func (h documentHandler) deleteScript(r *api.Request) error {
	d, err := h.deleteNamed(r)
	if err != nil {
		return err
	}
	return r.WriteOK(append(wire.AppendString(append(r.Buf[:0], `{"_id":`...), d.ID), '}'))
}
