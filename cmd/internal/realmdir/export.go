package realmdir

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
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
	"sojourn/http/manage/journeys"
	"sojourn/internal/amjson"
	"sojourn/internal/realm/settings"
)

// GlobalDir is the subdirectory for the settings that all realms inherit, and rootRealmDir is the
// subdirectory for the top-level realm.
const (
	GlobalDir    = "@global"
	rootRealmDir = "root"
)

// These are the suffixes and names of the files that Export writes. Export removes only files that
// match them.
const (
	journeySuffix    = ".journey.json"
	scriptSuffix     = ".script.json"
	templateSuffix   = ".emailTemplate.json"
	clientSuffix     = ".oauth2.app.json"
	providerSuffix   = ".idp.json"
	settingsFileName = "settings.json"
	realmFileName    = "realm.json"
)

// ExportOptions configures Export.
type ExportOptions struct {
	// IncludeSecrets also exports the secret attributes of nodes, into files that only their owner
	// can read.
	IncludeSecrets bool
	// Report is called after each realm is exported, with the number of files written and the
	// secrets that were omitted.
	Report func(realm string, files int, omitted []string)
	// ReportWebhook is called with the JSON-quoted name of each webhook, because a realms directory has none.
	ReportWebhook func(realm, name string)
}

// Export writes the configuration of all realms of a running member to dir, in the layout that a
// server reads from its realmsDir setting. It removes files of earlier exports whose journey,
// script, client or realm no longer exists.
func Export(ctx context.Context, c *client.Client, dir string, opts ExportOptions) error {
	realms, err := c.RealmDocuments(ctx)
	if err != nil {
		return fmt.Errorf("list realms: %w", err)
	}
	global, err := buildSettingsFile(ctx, c, client.Global, settings.FromGlobal, settings.GlobalDocumentIDs())
	if err != nil {
		return err
	}
	if err := writeExportDir(filepath.Join(dir, GlobalDir), global); err != nil {
		return err
	}
	exported := map[string]bool{}
	for _, raw := range realms {
		var info struct {
			Parent string `json:"parentPath"`
			Name   string `json:"name"`
		}
		if err := json.Unmarshal(raw, &info); err != nil {
			return fmt.Errorf("decode realm from the server: %w", err)
		}
		name, realmDir := "/", filepath.Join(dir, rootRealmDir)
		if info.Parent != "" {
			name = path.Join(info.Parent, info.Name)
			realmDir = filepath.Join(dir, filepath.FromSlash(name))
		}
		files, omitted, err := buildRealmFiles(ctx, c, name, opts.IncludeSecrets)
		if err != nil {
			return err
		}
		if name != "/" {
			files[realmFileName] = map[string]any{"realm": map[string]any{name: objectWithout(raw, "_id", "_rev")}}
		}
		if err := writeExportDir(realmDir, files); err != nil {
			return err
		}
		exported[realmDir] = true
		opts.Report(name, len(files), omitted)
		webhooks, err := c.Webhooks(ctx, name)
		if err != nil {
			return fmt.Errorf("list the webhooks of realm %s: %w", name, err)
		}
		for _, webhook := range webhooks {
			opts.ReportWebhook(name, string(objectWithout(webhook)["_id"]))
		}
	}
	return removeDeletedRealms(dir, exported)
}

// removeDeletedRealms removes what an earlier export wrote for the realms whose directory is not in exported.
// Other files stay, and so do their directories.
func removeDeletedRealms(dir string, exported map[string]bool) error {
	finder := fileFinder{files: os.DirFS(dir), isRealmsDir: true}
	if err := finder.walk(".", 0); err != nil {
		return err
	}
	slices.SortFunc(finder.found, func(a, b string) int { return len(b) - len(a) }) // sub-realms first
	for _, name := range finder.found {
		realmDir := filepath.Join(dir, filepath.FromSlash(path.Dir(name)))
		if path.Base(name) != realmFileName || exported[realmDir] {
			continue
		}
		raw, _ := fs.ReadFile(finder.files, name) // an unreadable file is not from an export
		if objectWithout(objectWithout(raw)["realm"])["/"+path.Dir(name)] == nil {
			continue
		}
		if err := cmp.Or(writeExportDir(realmDir, nil), os.Remove(filepath.Join(realmDir, realmFileName))); err != nil {
			return err
		}
		_ = os.Remove(realmDir) // fails if other files remain
	}
	return nil
}

// buildRealmFiles fetches the configuration of the named realm and returns the content of its
// export files by file name. omitted describes the node secrets that were left out.
func buildRealmFiles(ctx context.Context, c *client.Client, name string, includeSecrets bool) (files map[string]any, omitted []string, err error) {
	fetched, err := journeys.FetchContent(ctx, c, name)
	if err != nil {
		return nil, nil, err
	}
	files, err = buildSettingsFile(ctx, c, name, settings.FromRealm, settings.RealmDocumentIDs())
	if err != nil {
		return nil, nil, err
	}
	for _, name := range slices.Sorted(maps.Keys(fetched.Set.Trees)) {
		j, _ := fetched.Set.Journey(name) // omits scripts and templates, which are exported to separate files
		public, secrets := OmitSecrets(j)
		if !includeSecrets {
			j, omitted = public, append(omitted, secrets...)
		}
		encoded, err := tree.EncodeExport([]tree.Journey{j}, tree.ExportMeta{}, nodes.Builtin())
		if err != nil {
			return nil, nil, fmt.Errorf("write journey %q: %w", name, err)
		}
		var fileContent any = json.RawMessage(encoded)
		if includeSecrets && len(secrets) > 0 {
			fileContent = privateFile{encoded}
		}
		files[uniqueFileName(files, name, journeySuffix)] = fileContent
	}
	for _, id := range slices.Sorted(maps.Keys(fetched.Scripts)) {
		s := fetched.Scripts[id]
		raw, err := tree.ExportScript(s)
		if err != nil {
			return nil, nil, fmt.Errorf("write script %s: %w", id, err)
		}
		body := objectWithout(raw, "_rev", "createdBy", "creationDate", "lastModifiedBy", "lastModifiedDate")
		files[uniqueFileName(files, s.Name, scriptSuffix)] = map[string]any{"script": map[string]any{id: body}}
	}
	for _, id := range slices.Sorted(maps.Keys(fetched.Templates)) {
		body := objectWithout(fetched.Templates[id], "_rev", "_type")
		files[uniqueFileName(files, id, templateSuffix)] = map[string]any{"emailTemplate": map[string]any{id: body}}
	}
	for _, id := range slices.Sorted(maps.Keys(fetched.Providers)) {
		files[uniqueFileName(files, id, providerSuffix)] = map[string]any{"idp": map[string]any{id: objectWithout(fetched.Providers[id], "_rev")}}
	}
	clients, err := FetchClients(ctx, c, name)
	for _, id := range slices.Sorted(maps.Keys(clients)) {
		files[uniqueFileName(files, id, clientSuffix)] = map[string]any{"application": map[string]any{id: clients[id]}}
	}
	return files, omitted, err
}

// FetchClients fetches the OAuth clients of a realm from a member, by ID and without their secrets.
func FetchClients(ctx context.Context, c *client.Client, realmName string) (map[string]json.RawMessage, error) {
	listed, err := c.OAuthClients(ctx, realmName)
	if err != nil {
		return nil, fmt.Errorf("list clients: %w", err)
	}
	all := map[string]json.RawMessage{}
	for _, raw := range listed {
		var id string
		fields := objectWithout(raw, "_rev")
		if err = json.Unmarshal(fields["_id"], &id); err == nil {
			all[id], err = amjson.Marshal(fields)
		}
		if err != nil {
			return nil, fmt.Errorf("decode a client from the server: %w", err)
		}
	}
	return all, nil
}

// buildSettingsFile builds the export file settings.json for the global settings or for one realm,
// without inherited values. It returns a map from that file name to the content, which is empty if
// nothing is set. The argument target is the realm to export or client.Global, and layer is the
// matching level.
func buildSettingsFile(ctx context.Context, c *client.Client, target string, layer settings.Origin, documentIDs []string) (map[string]any, error) {
	all, err := c.SettingsInForce(ctx, target)
	if err != nil {
		return nil, fmt.Errorf("list the settings of %s: %w", target, err)
	}
	set, inherited := map[string]bool{}, map[string]bool{}
	for _, s := range all {
		set[s.Document] = set[s.Document] || s.Origin == string(layer)
		inherited[s.Document+"."+s.Setting] = s.Origin != string(layer)
	}
	bodies := map[string]json.RawMessage{}
	for _, id := range documentIDs {
		optional := layer == settings.FromRealm && settings.IsOptional(id) // an optional service can exist without setting any value
		if !set[id] && !optional {
			continue
		}
		body, err := c.Settings(ctx, target, id)
		if optional && client.IsStatus(err, http.StatusNotFound) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("read %s of %s: %w", id, target, err)
		}
		fields := objectWithout(body, "_id", "_rev", "_type")
		if layer == settings.FromRealm {
			fields = removeInherited(fields, id+".", inherited)
		}
		if bodies[id], err = json.Marshal(fields); err != nil {
			return nil, fmt.Errorf("write %s of %s: %w", id, target, err)
		}
	}
	if len(bodies) == 0 {
		return map[string]any{}, nil
	}
	return map[string]any{settingsFileName: NewSettingsFile(bodies)}, nil
}

// removeInherited removes the settings that a realm only inherits, so that importing the export
// does not turn them into overrides. It descends into nested objects, and removes a field if the
// map inherited is true for keyPrefix plus the field's dotted path.
func removeInherited(fields map[string]json.RawMessage, keyPrefix string, inherited map[string]bool) map[string]json.RawMessage {
	for name, value := range fields {
		if inherited[keyPrefix+name] {
			delete(fields, name)
			continue
		}
		group := objectWithout(value)
		if len(group) == 0 {
			continue
		}
		if group = removeInherited(group, keyPrefix+name+".", inherited); len(group) == 0 {
			delete(fields, name)
			continue
		}
		if raw, err := json.Marshal(group); err == nil {
			fields[name] = raw
		}
	}
	return fields
}

// uniqueFileName turns a user-chosen name into a portable file name that ends in suffix. It
// percent-encodes unsafe characters, and appends a number if the name is already in taken, ignoring
// case as some file systems do.
func uniqueFileName(taken map[string]any, name, suffix string) string {
	var b strings.Builder
	for _, r := range name {
		if r < ' ' || strings.ContainsRune(`/\:*?"<>|%~`, r) || r == '.' && b.Len() == 0 {
			fmt.Fprintf(&b, "%%%02X", r)
			continue
		}
		b.WriteRune(r)
	}
	base := strings.ToValidUTF8(b.String()[:min(b.Len(), 180)], "")
	names := slices.Collect(maps.Keys(taken))
	for n, candidate := 2, base; ; n++ {
		if !slices.ContainsFunc(names, func(other string) bool { return strings.EqualFold(other, candidate+suffix) }) {
			return candidate + suffix
		}
		candidate = fmt.Sprintf("%s (%d)", base, n)
	}
}

// writeExportDir writes each of files atomically to dir as indented JSON, and removes the files of
// an earlier export that are not in files.
func writeExportDir(dir string, files map[string]any) error {
	old, err := os.ReadDir(dir)
	if err != nil && !os.IsNotExist(err) {
		return fmt.Errorf("write directory: %w", err)
	}
	for _, entry := range old {
		name := entry.Name()
		isExportFile := name == settingsFileName || slices.ContainsFunc([]string{journeySuffix, scriptSuffix, templateSuffix, clientSuffix, providerSuffix}, func(suffix string) bool { return strings.HasSuffix(name, suffix) })
		if _, keep := files[name]; isExportFile && !keep && entry.Type().IsRegular() {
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
		var buf bytes.Buffer
		enc, target := json.NewEncoder(&buf), filepath.Join(dir, name)
		enc.SetEscapeHTML(false)
		enc.SetIndent("", "  ")
		if err := enc.Encode(content); err != nil {
			return fmt.Errorf("write %s: %w", target, err)
		}
		mode := os.FileMode(0o644)
		if _, private := content.(privateFile); private {
			mode = 0o600
		}
		if err := replaceFile(target, buf.Bytes(), mode); err != nil {
			return fmt.Errorf("write %s: %w", target, err)
		}
	}
	return nil
}

// replaceFile writes a file atomically. The file gets the given mode even if it already existed
// with another mode.
func replaceFile(name string, data []byte, mode os.FileMode) error {
	temporary := filepath.Join(filepath.Dir(name), ".new")
	if err := os.Remove(temporary); err != nil && !os.IsNotExist(err) { // WriteFile would keep the mode of a leftover temporary file
		return err
	}
	if err := os.WriteFile(temporary, data, mode); err != nil {
		return err
	}
	return os.Rename(temporary, name)
}
