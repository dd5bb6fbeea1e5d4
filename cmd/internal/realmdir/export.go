package realmdir

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"sojourn/actors/nodes"
	"sojourn/actors/tree"
	"sojourn/http/client"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

// Global is the folder of what holds for all realms, and root that of the top level.
const (
	Global = "@global"
	root   = "root"
)

// Endings of the files that an export writes, and so may remove.
const (
	journeyFile  = ".journey.json"
	scriptFile   = ".script.json"
	templateFile = ".emailTemplate.json"
	clientFile   = ".oauth2.app.json"
	providerFile = ".idp.json"
	settingsName = "settings.json"
	realmName    = "realm.json"
)

// ExportOptions control Export.
type ExportOptions struct {
	// IncludeSecrets writes the secrets of nodes, into files that only their owner can read.
	IncludeSecrets bool
	// Report is called after each realm, with the number of its files and the secrets that
	// they omit.
	Report func(realm string, files int, omitted []string)
}

// Export writes all realms of a member into a directory, as Open reads it. It removes the files
// of earlier exports whose journey, script or client no longer exists.
func Export(ctx context.Context, c *client.Client, dir string, o ExportOptions) error {
	realms, err := c.RealmDocuments(ctx)
	if err != nil {
		return fmt.Errorf("list realms: %w", err)
	}
	global, err := settingsOf(ctx, c, client.Global, "/", settings.FromGlobal, settings.GlobalDocumentIDs())
	if err != nil {
		return err
	}
	if err := writeFolder(filepath.Join(dir, Global), global); err != nil {
		return err
	}
	for _, raw := range realms {
		var is struct {
			Parent string `json:"parentPath"`
			Name   string `json:"name"`
		}
		if err := json.Unmarshal(raw, &is); err != nil {
			return fmt.Errorf("decode realm from the server: %w", err)
		}
		name, to := "/", filepath.Join(dir, root)
		if is.Parent != "" {
			name = path.Join(is.Parent, is.Name)
			to = filepath.Join(dir, filepath.FromSlash(name))
		}
		files, omitted, err := realmFiles(ctx, c, name, o.IncludeSecrets)
		if err != nil {
			return err
		}
		if name != "/" {
			files[realmName] = map[string]any{"realm": map[string]any{name: without(raw, "_id", "_rev")}}
		}
		if err := writeFolder(to, files); err != nil {
			return err
		}
		o.Report(name, len(files), omitted)
	}
	return nil
}

// realmFiles returns the contents of the files of a realm by name, and the secrets that they omit.
func realmFiles(ctx context.Context, c *client.Client, name string, includeSecrets bool) (files map[string]any, omitted []string, err error) {
	have, err := Fetch(ctx, c, name)
	if err != nil {
		return nil, nil, err
	}
	files, err = settingsOf(ctx, c, name, name, settings.FromRealm, settings.RealmDocumentIDs())
	if err != nil {
		return nil, nil, err
	}
	for _, name := range slices.Sorted(maps.Keys(have.Set.Trees)) {
		j, _ := have.Set.Journey(name) // scripts and templates have files of their own
		public, secrets := OmitSecrets(j)
		if !includeSecrets {
			j, omitted = public, append(omitted, secrets...)
		}
		text, err := tree.EncodeExport([]tree.Journey{j}, tree.ExportMeta{}, nodes.Builtin())
		if err != nil {
			return nil, nil, fmt.Errorf("write journey %q: %w", name, err)
		}
		var content any = json.RawMessage(text)
		if includeSecrets && len(secrets) > 0 {
			content = privateFile{text}
		}
		files[fileName(files, name, journeyFile)] = content
	}
	for _, id := range slices.Sorted(maps.Keys(have.Scripts)) {
		s := have.Scripts[id]
		raw, err := tree.ExportScript(s)
		if err != nil {
			return nil, nil, fmt.Errorf("write script %s: %w", id, err)
		}
		body := without(raw, "_rev", "createdBy", "creationDate", "lastModifiedBy", "lastModifiedDate")
		files[fileName(files, s.Name, scriptFile)] = map[string]any{"script": map[string]any{id: body}}
	}
	for _, id := range slices.Sorted(maps.Keys(have.Templates)) {
		body := without(have.Templates[id], "_rev", "_type")
		files[fileName(files, id, templateFile)] = map[string]any{"emailTemplate": map[string]any{id: body}}
	}
	for _, id := range slices.Sorted(maps.Keys(have.Providers)) {
		files[fileName(files, id, providerFile)] = map[string]any{"idp": map[string]any{id: without(have.Providers[id], "_rev")}}
	}
	clients, err := c.OAuthClients(ctx, name)
	return files, omitted, each(clients, err, "clients", "a client", func(raw json.RawMessage) error {
		id, err := idOf(raw)
		files[fileName(files, id, clientFile)] = map[string]any{"application": map[string]any{id: without(raw, "_rev")}}
		return err
	})
}

// settingsOf are the settings that a layer has set, as a file when there are any.
func settingsOf(ctx context.Context, c *client.Client, of, seenFrom string, layer settings.Origin, documents []string) (map[string]any, error) {
	all, err := c.SettingsInForce(ctx, seenFrom)
	if err != nil {
		return nil, fmt.Errorf("list the settings of %s: %w", seenFrom, err)
	}
	set, elsewhere := map[string]bool{}, map[string]bool{}
	for _, s := range all {
		set[s.Document] = set[s.Document] || s.Origin == string(layer)
		elsewhere[s.Document+"."+s.Setting] = s.Origin != string(layer)
	}
	own := map[string]json.RawMessage{}
	for _, id := range documents {
		mayLack := layer == settings.FromRealm && settings.IsOptional(id) // one that is there may set nothing
		if !set[id] && !mayLack {
			continue
		}
		body, err := c.Settings(ctx, of, id)
		if mayLack && client.IsStatus(err, http.StatusNotFound) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("read %s of %s: %w", id, of, err)
		}
		members := without(body, "_id", "_rev", "_type")
		if layer == settings.FromRealm {
			members = leaveOut(members, id+".", elsewhere)
		}
		if own[id], err = json.Marshal(members); err != nil {
			return nil, fmt.Errorf("write %s of %s: %w", id, of, err)
		}
	}
	if len(own) == 0 {
		return map[string]any{}, nil
	}
	return map[string]any{settingsName: NewSettingsFile(own)}, nil
}

// leaveOut leaves out what another layer has set, which is to go on deciding it.
func leaveOut(members map[string]json.RawMessage, at string, elsewhere map[string]bool) map[string]json.RawMessage {
	for name, value := range members {
		if elsewhere[at+name] {
			delete(members, name)
			continue
		}
		group := without(value)
		if len(group) == 0 {
			continue
		}
		if group = leaveOut(group, at+name+".", elsewhere); len(group) == 0 {
			delete(members, name)
			continue
		}
		if raw, err := json.Marshal(group); err == nil {
			members[name] = raw
		}
	}
	return members
}

// fileName makes a file's name of what people have called something, another one for
// names that some file systems take for the same.
func fileName(taken map[string]any, name, ending string) string {
	var b strings.Builder
	for _, r := range name {
		if r < ' ' || strings.ContainsRune(`/\:*?"<>|%~`, r) || r == '.' && b.Len() == 0 {
			fmt.Fprintf(&b, "%%%02X", r)
			continue
		}
		b.WriteRune(r)
	}
	short := strings.ToValidUTF8(b.String()[:min(b.Len(), 180)], "")
	names := slices.Collect(maps.Keys(taken))
	for n, try := 2, short; ; n++ {
		if !slices.ContainsFunc(names, func(other string) bool { return strings.EqualFold(other, try+ending) }) {
			return try + ending
		}
		try = fmt.Sprintf("%s (%d)", short, n)
	}
}

// writeFolder writes files, each in one step, and removes those of an earlier export
// that are not among them.
func writeFolder(dir string, files map[string]any) error {
	old, err := os.ReadDir(dir)
	if err != nil && !os.IsNotExist(err) {
		return fmt.Errorf("write directory: %w", err)
	}
	for _, entry := range old {
		name := entry.Name()
		ours := name == settingsName || slices.ContainsFunc([]string{journeyFile, scriptFile, templateFile, clientFile, providerFile}, func(end string) bool { return strings.HasSuffix(name, end) })
		if _, stays := files[name]; ours && !stays && entry.Type().IsRegular() {
			if err := os.Remove(filepath.Join(dir, name)); err != nil {
				return fmt.Errorf("remove obsolete file: %w", err)
			}
		}
	}
	if len(files) == 0 {
		return nil
	}
	if err := os.MkdirAll(dir, 0o755); err != nil { //nolint:gosec // files with secrets get mode 0600
		return fmt.Errorf("write directory: %w", err)
	}
	for name, content := range files {
		var text bytes.Buffer
		enc, to := json.NewEncoder(&text), filepath.Join(dir, name)
		enc.SetEscapeHTML(false)
		enc.SetIndent("", "  ")
		if err := enc.Encode(content); err != nil {
			return fmt.Errorf("write %s: %w", to, err)
		}
		mode := os.FileMode(0o644)
		if _, private := content.(privateFile); private {
			mode = 0o600
		}
		if err := replaceFile(to, text.Bytes(), mode); err != nil {
			return fmt.Errorf("write %s: %w", to, err)
		}
	}
	return nil
}

// replaceFile writes a file atomically, with the given mode whatever mode it had.
func replaceFile(name string, data []byte, mode os.FileMode) error {
	temporary := filepath.Join(filepath.Dir(name), ".new")
	if err := os.Remove(temporary); err != nil && !os.IsNotExist(err) { // WriteFile would keep its mode
		return err
	}
	if err := os.WriteFile(temporary, data, mode); err != nil {
		return err
	}
	return os.Rename(temporary, name)
}

// Content is what a realm of a running member has: journeys, and what they use.
type Content struct {
	Set       *tree.Set
	Scripts   map[string]tree.Script
	Templates map[string]json.RawMessage // of mails
	Providers map[string]json.RawMessage
}

// FetchTrees reads the trees of a realm, without their nodes.
func FetchTrees(ctx context.Context, c *client.Client, name string) (*tree.Set, error) {
	set := &tree.Set{Realm: realm.Name(name), Trees: map[string]*tree.Tree{}, Nodes: map[tree.NodeID]tree.Config{}}
	trees, err := c.Trees(ctx, name)
	return set, each(trees, err, "journeys", "a journey", func(raw json.RawMessage) error {
		id, err := idOf(raw)
		if err != nil {
			return err
		}
		set.Trees[id], err = tree.DecodeTree(id, raw)
		return err
	})
}

// Fetch reads the trees, nodes, scripts, email templates and identity providers of a realm. The
// nodes have their secrets: see OmitSecrets.
func Fetch(ctx context.Context, c *client.Client, name string) (Content, error) {
	set, err := FetchTrees(ctx, c, name)
	if err != nil {
		return Content{}, err
	}
	have := Content{set, map[string]tree.Script{}, map[string]json.RawMessage{}, map[string]json.RawMessage{}}
	if set.Nodes, err = fetchNodes(ctx, c, name); err != nil {
		return Content{}, err
	}
	scripts, err := c.Scripts(ctx, name)
	if err := each(scripts, err, "scripts", "a script", func(raw json.RawMessage) error {
		s, err := tree.DecodeScript(raw)
		have.Scripts[s.ID] = s
		return err
	}); err != nil {
		return Content{}, err
	}
	providers, err := c.IdentityProviders(ctx, name)
	if client.IsStatus(err, http.StatusNotFound) { // a member of a release that has none
		err = nil
	}
	if err := each(providers, err, "identity providers", "an identity provider", func(raw json.RawMessage) error {
		id, err := idOf(raw)
		have.Providers[id] = raw
		return err
	}); err != nil {
		return Content{}, err
	}
	templates, err := c.EmailTemplates(ctx, name)
	return have, each(templates, err, "email templates", "an email template", func(raw json.RawMessage) error {
		id, err := idOf(raw)
		have.Templates[id] = raw
		return err
	})
}

func fetchNodes(ctx context.Context, c *client.Client, name string) (map[tree.NodeID]tree.Config, error) {
	all := map[tree.NodeID]tree.Config{}
	listed, err := c.Nodes(ctx, name)
	return all, each(listed, err, "nodes", "a node", func(raw json.RawMessage) error {
		n, err := tree.DecodeNode(raw)
		all[n.ID] = n
		return err
	})
}

// each takes what a member listed, if it did.
func each(all []json.RawMessage, err error, what, one string, take func(json.RawMessage) error) error {
	if err != nil {
		return fmt.Errorf("list %s: %w", what, err)
	}
	for _, raw := range all {
		if err := take(raw); err != nil {
			return fmt.Errorf("decode %s from the server: %w", one, err)
		}
	}
	return nil
}

func idOf(raw json.RawMessage) (string, error) {
	var named struct {
		ID string `json:"_id"`
	}
	err := json.Unmarshal(raw, &named)
	return named.ID, err
}

// Journey is a journey with its nodes, scripts, email templates and identity providers, if it is there.
func (c Content) Journey(name string) (tree.Journey, bool) {
	j, ok := c.Set.Journey(name)
	if !ok {
		return j, false
	}
	if j.UsesIdentityProviders() {
		j.Providers = c.Providers
	}
	for _, id := range j.ScriptIDs() {
		if script, ok := c.Scripts[id]; ok {
			j.Scripts[id] = script
		}
	}
	for _, id := range j.EmailTemplateNames() {
		if template, ok := c.Templates[id]; ok {
			j.EmailTemplates[id] = template
		}
	}
	return j, true
}
