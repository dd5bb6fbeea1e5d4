// Package settings is the console's screen for realms and their settings. Its list and forms are generated
// from the definitions in internal/realm/settings, like the settings reference.
package settings

import (
	"embed"
	"io/fs"
	"slices"

	"sojourn/http/client"
	"sojourn/http/console/ui"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

//go:embed *.html *.css
var files embed.FS

// Screen returns the screen.
func Screen() ui.Screen {
	const role = realm.Administrator
	own := scope{}
	global := scope{global: true}
	return ui.Screen{
		Tab: "Settings", Files: []fs.FS{files},
		Routes: []ui.Route{
			{Path: own.path(), Role: role, Get: own.index},
			{Path: own.formPath(), Role: role, Get: own.editForm, Post: own.editForm},
			{Path: own.listPath(), Role: role, Get: own.list},
			{Path: own.editPath(), Role: role, Get: own.edit, Post: own.edit, MaxBodyBytes: realm.MaxDocumentBytes},
			{Path: importPath, Role: role, Get: uploadExport, Post: uploadExport, MaxBodyBytes: maxUploadBytes},
			{Path: importPreviewPath, Role: role, Get: uploadExport, Post: confirmImport, MaxBodyBytes: maxPreviewBytes},
			{Path: global.path(), Role: role, Global: true, Get: global.index},
			{Path: global.formPath(), Role: role, Global: true, Get: global.editForm, Post: global.editForm},
			{Path: global.listPath(), Role: role, Global: true, Get: global.list},
			{Path: global.editPath(), Role: role, Global: true, Get: global.edit, Post: global.edit, MaxBodyBytes: realm.MaxDocumentBytes},
			{Path: realmsPath, Role: role, Global: true, Get: listRealms},
			{Path: realmsPath + "/add", Role: role, Global: true, Get: addRealm, Post: addRealm},
			{Path: realmsPath + "/delete", Role: role, Global: true, Get: deleteRealm, Post: deleteRealm},
		},
	}
}

// scope selects the settings of the selected realm, or the global settings that all realms inherit.
type scope struct{ global bool }

func (s scope) path() string {
	if s.global {
		return "/settings/global"
	}
	return "/settings"
}

func (s scope) formPath() string { return s.path() + "/topic" }

func (s scope) listPath() string { return s.path() + "/all" }

func (s scope) editPath() string { return s.path() + "/edit" }

// definitions returns the settings that the scope can have, in the order of the reference.
func (s scope) definitions() []settings.Setting {
	return slices.DeleteFunc(settings.Reference(), func(d settings.Setting) bool { return s.global && !d.Global || !s.global && !d.Realm })
}

// settingURL returns the URL of the page that edits one setting under its key.
func (s scope) settingURL(r *ui.Request, d settings.Setting) string {
	return r.URL(s.editPath(), "service", d.Document, "name", d.Path)
}

// apiRealm returns the realm argument with which the API client selects the realm's settings or the
// global settings.
func (s scope) apiRealm(r *ui.Request) string {
	if s.global {
		return client.Global
	}
	return r.RealmPath()
}

// commandRealm returns the scope as the argument REALM of a command.
func (s scope) commandRealm(r *ui.Request) string {
	if s.global {
		return "@global"
	}
	return r.RealmPath()
}

// sections returns the links between the screen's lists, or none if the viewer may open only one of them.
func sections(r *ui.Request, currentPath string) (links []ui.Link) {
	if !r.SeesCluster() {
		return nil
	}
	for _, section := range [][2]string{{"This realm", scope{}.path()}, {"Global settings", scope{global: true}.path()}, {"Realms", realmsPath}} {
		links = append(links, ui.Link{Text: section[0], URL: r.URL(section[1]), Current: section[1] == currentPath})
	}
	return links
}
