package users

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"reflect"
	"slices"

	"sojourn/http/console/ui"
	"sojourn/http/manage/userimport"
)

// Limits on an import, so that each of its requests finishes in time and fits the server's default limit
// on request bodies.
const (
	maxFileMB      = 4
	maxFileBytes   = maxFileMB << 20
	maxFileEntries = 10_000
	maxUploadBytes = maxFileBytes + 4<<10 // includes the rest of the multipart form
	maxStateBytes  = 7 << 20
)

// describeLimits says which files the console imports.
func describeLimits() string {
	return fmt.Sprintf("The limit is %d MB and %s. Import a larger file on the command line.", maxFileMB, ui.Count(maxFileEntries, "user"))
}

// upload is the state of an import until the viewer confirms its preview.
type upload struct {
	FileName string
	Content  []byte
	// Options are the import options that the preview was created with.
	Options importOptions
}

// uploadPage is the view model of the form for choosing a file.
type uploadPage struct {
	ui.Form

	MaxBytes int
	TooLarge string // what the script says about a larger file, without sending it
}

// showUpload shows the form for choosing a file.
func showUpload(r *ui.Request) error { return renderUpload(r, nil) }

func renderUpload(r *ui.Request, failure error) error {
	status, form := http.StatusOK, ui.Form{Action: r.URL("/users/import"), Submit: "Preview", Cancel: r.URL("/users"), Fields: []ui.Field{{
		Name: "file", Label: "File", Type: ui.File, Required: true, Help: "CSV, JSON, LDIF, Authelia's YAML or htpasswd, in UTF-8 or UTF-16. " + describeLimits(),
	}}}
	if failure != nil {
		status = form.Reject(r, failure)
	}
	return r.Render(ui.Page{
		Title: "Import users", Template: "import-upload", Data: uploadPage{form, maxFileBytes, "The file is too large. " + describeLimits()},
		Status: status, Width: ui.Narrow, Commands: []string{r.Command("users", "import", "FILE", "--dry-run")},
	})
}

func errFileTooLarge() error {
	return &ui.Error{Status: http.StatusRequestEntityTooLarge, Field: "file", Message: "The file is too large. " + describeLimits()}
}

// uploadFile responds to an uploaded file with its preview.
func uploadFile(r *ui.Request) error {
	name, content, err := r.File("file")
	switch {
	case err != nil:
	case name == "":
		err = ui.Invalid("file", "Choose a file.")
	case len(content) > maxFileBytes:
		err = errFileTooLarge()
	default:
		err = showPreview(r, upload{FileName: name, Content: content}, "")
	}
	if err != nil {
		return renderUpload(r, err)
	}
	return nil
}

// prepare reads the file, and changes nothing.
func (u upload) prepare(im *userimport.Importer) (*userimport.Job, error) {
	job, err := im.Prepare(bytes.NewReader(u.Content), maxFileEntries)
	switch {
	case errors.Is(err, userimport.ErrTooManyEntries):
		return nil, errFileTooLarge()
	case err != nil:
		return nil, ui.Invalid("", err.Error())
	}
	return job, nil
}

// preview is the view model of the page that shows how a file is read.
type preview struct {
	*userimport.Result

	FileName string
	Columns  []column
	Fields   []ui.Field // the options other than the columns
	More     []ui.Field // rarely needed options
	State    string
	// ChangesViewer is true if the import would overwrite the viewer's own account.
	ChangesViewer bool
}

// Changes returns the number of users that the import adds or updates.
func (p preview) Changes() int { return p.Added + p.Replaced }

// showPreview shows what importing a file would do. alert, if not empty, is shown above the preview.
func showPreview(r *ui.Request, u upload, alert string) error {
	im, err := u.Options.newImporter(r)
	if err != nil {
		return err
	}
	job, err := u.prepare(im)
	if err != nil {
		return err
	}
	page := preview{FileName: u.FileName, ChangesViewer: im.Overwrite && slices.ContainsFunc(job.Usernames(), func(name string) bool { return isViewer(r, name) })}
	if page.Result, err = im.Predict(r.Context(), r.Client, r.RealmPath(), job); err != nil {
		return err
	}
	im.ReviseWarnings(page.Result)
	fields := page.Result.Fields
	if job.Result.Failed > 0 { // an entry with an unusable password reports no columns, so read it again without that rule
		im.Options.RejectUnusablePasswords = false
		if lenient, err := u.prepare(im); err == nil {
			fields = lenient.Result.Fields
		}
	}
	page.Columns = u.Options.listColumns(fields)
	page.Fields, page.More = u.Options.formFields(len(fields) == 0)
	if page.State, err = r.SealState(&u); err != nil {
		return err
	}
	return r.Render(ui.Page{Title: "Preview of " + u.FileName, Template: "import-preview", Data: page, Alert: alert, Commands: []string{u.Options.command(r, u.FileName)}})
}

// confirmImport handles the form of a preview. It starts the import only with the options that the viewer
// has seen a preview of.
func confirmImport(r *ui.Request) error {
	var u upload
	if err := r.OpenState(&u); err != nil {
		return renderUpload(r, err)
	}
	previewed := u
	u.Options = readImportOptions(r)
	if r.Field("do") == "import" && reflect.DeepEqual(u.Options, previewed.Options) {
		return startImport(r, u)
	}
	alert := ""
	if r.Field("do") == "import" {
		alert = "Nothing was imported yet, because you changed the options. Check the new preview, then import."
	}
	err := showPreview(r, u, alert)
	if problem, ok := errors.AsType[*ui.Error](err); ok && problem.Status == http.StatusBadRequest {
		return showPreview(r, previewed, "Your changes to the options were not applied. "+problem.Message)
	}
	return err
}

// progress is the state of an import that has started.
type progress struct {
	FileName, Command string
	Job               userimport.Job
	// Repeated is true if a batch was submitted again. Users that the first attempt added may then be
	// counted as already existing.
	Repeated bool
}

func startImport(r *ui.Request, u upload) error {
	im, err := u.Options.newImporter(r)
	if err != nil {
		return err
	}
	job, err := u.prepare(im)
	if err != nil {
		return err
	}
	return runStep(r, progress{FileName: u.FileName, Command: u.Options.command(r, u.FileName), Job: *job})
}

// continueImport handles the form of the page that shows an import's progress.
func continueImport(r *ui.Request) error {
	var p progress
	if err := r.OpenState(&p); err != nil {
		return renderUpload(r, err)
	}
	p.Repeated = p.Repeated || r.Checked("repeated")
	return runStep(r, p)
}

// progressPage is the view model of the pages that show an import's progress and its result.
type progressPage struct {
	progress

	State string
	// Continues is true if the page's JavaScript should submit the form, which imports the next batch.
	Continues bool
}

// runStep imports the next batch of users, and shows the progress or the final report.
func runStep(r *ui.Request, p progress) error {
	page := ui.Page{Title: "Importing " + p.FileName, Template: "import-progress", Commands: []string{p.Command}}
	im := &userimport.Importer{}
	err := im.ReadPolicy(r.Context(), r.Client, r.RealmPath())
	if err == nil {
		err = p.Job.Step(r.Context(), r.Client, r.RealmPath())
	}
	if err == nil && p.Job.Done == p.Job.Total {
		im.ReviseWarnings(&p.Job.Result)
		page.Title, page.Template, page.Data = "Import of "+p.FileName, "import-report", progressPage{progress: p}
		return r.Render(page)
	}
	if err != nil {
		problem := r.Explain(err)
		page.Status, page.Alert, p.Repeated = problem.Status, "The import has stopped. "+problem.Message, true
		if problem.Status == http.StatusServiceUnavailable {
			page.Alert = "The server is busy or unavailable. It is safe to continue the import."
		}
	}
	view := progressPage{progress: p, Continues: err == nil || page.Status == http.StatusServiceUnavailable}
	if view.State, err = r.SealState(&p); err != nil {
		return err
	}
	page.Data = view
	return r.Render(page)
}
