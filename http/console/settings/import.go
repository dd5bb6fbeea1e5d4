package settings

import (
	"errors"
	"fmt"
	"net/http"
	"strings"

	"sojourn/http/changelog"
	"sojourn/http/console/ui"
	"sojourn/http/manage/amimport"
	"sojourn/http/manage/migration"
	"sojourn/internal/amexport"
	"sojourn/internal/realm"
)

const (
	importPath        = "/settings/import"
	importPreviewPath = importPath + "/preview"
)

// Limits on an import, so that its requests fit the server's default limit on request bodies.
const (
	maxExportMB      = 4
	maxExportBytes   = maxExportMB << 20
	maxExpandedBytes = 64 << 20
	maxUploadBytes   = maxExportBytes + 256<<10 // includes the other fields
	maxPreviewBytes  = 7 << 20
)

// importOptions holds the fields of the import's forms.
type importOptions struct {
	Source, Target, Values string
	StockChain, Global     bool
}

func readImportOptions(r *ui.Request) importOptions {
	return importOptions{
		Source: r.Field("source"), Target: r.Field("target"), Values: r.Field("values"), StockChain: r.Checked("stock-chain"), Global: r.Checked("global"),
	}
}

func (o importOptions) fields(r *ui.Request) []ui.Field {
	fields := []ui.Field{
		{Name: "source", Label: "Realm in the export", Value: o.Source, Placeholder: "/alpha", Help: "Optional. Without it, all realms are imported."},
		{Name: "target", Label: "Import into the realm", Value: o.Target, Placeholder: "/customers", Help: "Optional. Without it, a realm keeps its name. A missing realm is created."},
		{Type: ui.TextArea, Name: "values", Label: "Values of placeholders", Value: o.Values, Code: true, Help: "One NAME=VALUE per line. The preview names those that are missing."},
		{Type: ui.Checkbox, Name: "stock-chain", Label: "Use the stock chain if the export lacks it", Checked: o.StockChain, Help: "PingAM's chain ldapService checks a password with the module DataStore."},
	}
	if r.SeesCluster() {
		fields = append(fields, ui.Field{Type: ui.Checkbox, Name: "global", Label: "Import the global settings", Checked: o.Global, Help: "All realms inherit them. The cookie never changes."})
	}
	return fields
}

func (o importOptions) parse() (options amimport.Options, err error) {
	options = amimport.Options{Source: amexport.ParseRealm(o.Source), Values: amimport.Values{}, StockChain: o.StockChain, Global: o.Global}
	if o.Target != "" {
		if options.Target, err = realm.Parse(o.Target); err != nil {
			return options, ui.Invalid("target", "Enter a path such as /customers.")
		}
	}
	if err := options.Values.Parse(o.Values); err != nil {
		return options, ui.Invalid("values", "The values cannot be read: "+err.Error()+".")
	}
	return options, nil
}

func (o importOptions) command(file string) string {
	words := []string{"realms", "import-am", file}
	add := func(isSet bool, flag ...string) {
		if isSet {
			words = append(words, flag...)
		}
	}
	add(o.Source != "", "--source-realm", o.Source)
	add(o.Target != "", "--to", o.Target)
	add(o.Values != "", "--values", "FILE")
	add(o.StockChain, "--stock-chain")
	add(o.Global, "--global")
	return ui.GlobalCommand(words...)
}

// exportUpload is the state of an import between its requests.
type exportUpload struct {
	FileName string
	Content  []byte
	// Options are those that the preview was created with.
	Options importOptions
}

// uploadExport asks for an export of PingAM, and responds to it with a preview.
func uploadExport(r *ui.Request) error {
	if !r.CanConfigure() {
		return errFromFiles()
	}
	if !r.IsPost() {
		return renderUpload(r, nil)
	}
	name, content, err := r.File("file")
	switch {
	case err != nil:
		return renderUpload(r, err)
	case name == "":
		return renderUpload(r, ui.Invalid("file", "Choose a file."))
	case len(content) > maxExportBytes:
		return renderUpload(r, ui.Invalid("file", "The file is too large. Put it in a zip archive, or import it on the command line."))
	}
	return runImport(r, exportUpload{FileName: name, Content: content, Options: readImportOptions(r)}, true, "")
}

func renderUpload(r *ui.Request, failure error) error {
	var options importOptions
	if r.Realm != realm.Root {
		options.Target = r.RealmPath()
	}
	file := ui.Field{
		Type: ui.File, Name: "file", Label: "Export", Accept: ".zip,.json", Required: true,
		Help: fmt.Sprintf("A JSON file or a zip archive of up to %d MB, from Amster, frodo, fr-config-manager or the file-based configuration.", maxExportMB),
	}
	return r.RenderDialog(ui.Dialog{
		Title: "Import from PingAM", Intro: "You see what the import would do before anything changes. The server does not store the file.",
		Form:     ui.Form{Action: r.URL(importPath), Submit: "Preview", Cancel: r.URL(scope{}.path()), Fields: append([]ui.Field{file}, options.fields(r)...)},
		Commands: []string{ui.GlobalCommand("realms", "import-am", "PATH", "--dry-run")},
	}, failure)
}

// confirmImport handles the form of a preview. It imports only with the options that the viewer has seen a preview of.
func confirmImport(r *ui.Request) error {
	var u exportUpload
	if err := r.OpenState(&u); err != nil {
		return renderUpload(r, err)
	}
	previewed := u.Options
	u.Options = readImportOptions(r)
	switch {
	case r.Field("do") != "import":
		return runImport(r, u, true, "")
	case u.Options != previewed:
		return runImport(r, u, true, "Nothing was imported yet, because you changed the options. Check the new preview, then import.")
	}
	return runImport(r, u, false, "")
}

// importView is the data of the template "am-import".
type importView struct {
	migration.Report

	FileName, State string
	Options         ui.Form
	// IsFailed is true if the report is incomplete.
	IsFailed bool
}

// runImport imports an upload, or only previews that, and shows the report.
func runImport(r *ui.Request, u exportUpload, isDryRun bool, alert string) error {
	export, err := amimport.ReadFile(u.FileName, u.Content, maxExpandedBytes)
	if err != nil {
		return renderUpload(r, ui.Invalid("file", fmt.Sprintf("The file cannot be read: %.1000v.", err)))
	}
	view := importView{Report: migration.Report{DryRun: isDryRun}, FileName: u.FileName, Options: ui.Form{Fields: u.Options.fields(r)}}
	options, err := u.Options.parse()
	if err == nil {
		options.DryRun = isDryRun
		view.Report, err = amimport.Import(r.Context(), r.Client, export, options)
	}
	status := http.StatusOK
	if err != nil {
		if err = explainSelection(err); r.Explain(err).Status == http.StatusUnauthorized {
			return err
		}
		view.IsFailed = true
		status = view.Options.Reject(r, err)
		alert = view.Options.Error
	}
	if view.State, err = r.SealState(&u); err != nil {
		return err
	}
	return r.Render(ui.Page{Title: "Import of " + u.FileName, Template: "am-import", Data: view, Status: status, Alert: alert, Commands: []string{u.Options.command(u.FileName)}})
}

func explainSelection(err error) error {
	switch selection, isSelection := errors.AsType[*amimport.SelectionError](err); {
	case !isSelection:
		return err
	case selection.NeedsTarget:
		return ui.Invalid("target", "The export does not name its realm, so enter one.")
	default:
		return ui.Invalid("source", fmt.Sprintf("Enter one of the export's realms: %.1000s", strings.Join(selection.Realms, ", ")))
	}
}

// Changes counts the objects that the import adds or changes.
func (v importView) Changes() int { return v.Count(migration.Added, migration.Changed) }

// Tone returns the class that colors the status of an object, or the result of a login.
func (importView) Tone(status any) string {
	return map[any]string{
		migration.Added: "good", migration.Changed: "info", migration.Manual: "warn", migration.Blocked: "bad",
		changelog.LoginWorks: "good", changelog.LoginUnknown: "warn", changelog.LoginFails: "bad",
	}[status]
}
