package journeys

import (
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"

	"sojourn/actors/draft"
	"sojourn/actors/tree"
	"sojourn/http/changelog"
	"sojourn/http/client"
	"sojourn/http/console/ui"
	"sojourn/http/manage/journeys"
	"sojourn/internal/realm"
)

const importPath = "/journeys/import"

// importReport is the data of the page that shows what has become of a file.
type importReport struct {
	File string
	// Journeys is in the order in which to publish them.
	Journeys []importedJourney
	// LeftOut describes the content of the file that is in no draft.
	LeftOut []string
}

// importedJourney is the result of importing one journey.
type importedJourney struct {
	Name string
	// URL is that of the draft. It is empty if there is none, and Note then says why.
	URL, Note string
	IsFailed  bool
	Problems  tree.Report
}

// Drafts counts the journeys that have a draft.
func (i importReport) Drafts() (n int) {
	for _, j := range i.Journeys {
		if j.URL != "" {
			n++
		}
	}
	return n
}

// importJourneys asks for a file. When the form is sent, it stores each journey of the file as a draft.
func (s screen) importJourneys(r *ui.Request) error {
	dialog := ui.Dialog{
		Title: "Import journeys",
		Intro: "Each journey in the file becomes a draft, even if it has errors. No login uses a draft until you publish it.",
		Form: ui.Form{Submit: "Import as drafts", Cancel: r.URL(listPath), Fields: []ui.Field{
			{
				Type: ui.File, Name: "file", Label: "File", Accept: ".json,.yaml,.yml", Required: true,
				Help: fmt.Sprintf("A JSON export from PingAM or frodo, or Sojourn's YAML, of up to %d MB. It may include scripts and inner journeys. "+
					"For an exported directory, such as Amster's, use the command \"sojourn journeys import\".", tree.MaxFileSize>>20),
			},
			{Type: ui.Hidden, Name: "max-bytes", Value: strconv.Itoa(tree.MaxFileSize - 4<<10)}, // for import.js; the rest is for the other fields
			{Name: "from", Label: "Realm in the file", Help: "Optional. It is needed only if the file has the journeys of several realms."},
		}},
	}
	if !r.IsPost() {
		return r.RenderDialog(dialog, nil)
	}
	name, export, err := readUpload(r)
	if err != nil {
		return r.RenderDialog(dialog, err)
	}
	report, err := s.storeDrafts(r, name, export)
	if err != nil {
		return r.RenderDialog(dialog, err)
	}
	if first := report.Journeys[0]; len(report.Journeys) == 1 && first.Note == "" && len(report.LeftOut) == 0 {
		return r.Redirect(first.URL, ui.Notice{Text: "The file was imported as a draft. No login uses it until you publish it."})
	}
	return r.Render(ui.Page{Title: "Import of " + name + " – Journeys", Template: "journey-import", Data: report})
}

// readUpload returns the name and the journeys of the uploaded file. There is at least one, which may be rejected.
func readUpload(r *ui.Request) (name string, export tree.Export, err error) {
	name, data, err := r.File("file")
	if err != nil {
		return "", export, err
	}
	if name == "" {
		return "", export, ui.Invalid("file", "Choose a file.")
	}
	wanted := r.Realm
	if from := r.Field("from"); from != "" {
		if wanted, err = realm.Parse(from); err != nil {
			return "", export, ui.Invalid("from", err.Error())
		}
	}
	export, err = journeys.ParseFile(data, wanted)
	_, isAmbiguous := errors.AsType[*tree.AmbiguousRealmError](err)
	switch count := len(export.Journeys) + len(export.Rejected); {
	case isAmbiguous:
		err = ui.Invalid("from", "Nothing was imported: "+err.Error()+". Enter one of them, and choose the file again.")
	case err != nil:
		err = ui.Invalid("file", fmt.Sprintf("Nothing was imported, because the file cannot be read: %.2000v", err))
	case count == 0:
		err = ui.Invalid("file", "Nothing was imported, because the file has no journeys.")
	case count > changelog.MaxDrafts:
		err = ui.Invalid("file", fmt.Sprintf("Nothing was imported, because the file has %d journeys, and a realm can have %d drafts. Split the file.", count, changelog.MaxDrafts))
	}
	return name, export, err
}

// storeDrafts stores a draft of each journey in export. The failure of one does not affect the others.
func (s screen) storeDrafts(r *ui.Request, file string, export tree.Export) (importReport, error) {
	report := importReport{File: file, LeftOut: slices.Concat(export.Ignored, export.Unused)}
	index, err := journeys.FetchIndex(r.Context(), r.Client, r.RealmPath(), client.JourneyIndexQuery{})
	if err != nil {
		return report, err
	}
	stored, err := index.FetchResourcesOf(r.Context(), r.Client, export)
	if err != nil {
		return report, err
	}
	existingProviders := map[string]bool{}
	for _, j := range tree.ValidateImport(index.EmptyTrees(), export, s.types) {
		result := importedJourney{
			Name:     j.Tree.Name,
			Problems: append(journeys.SuggestReplacements(j.Journey, j.Report), journeys.ValidateReferences(j.Journey, nil, &stored.Resources)...),
		}
		imported, providers := stored.OmitStored(j.Journey)
		for _, name := range providers {
			existingProviders[name] = true
		}
		if err := s.storeImportedDraft(r, file, imported, &result); err != nil {
			problem := r.Explain(err)
			if problem.Status == http.StatusUnauthorized {
				return report, err
			}
			result.Note = problem.Message
			result.IsFailed = true
		}
		report.Journeys = append(report.Journeys, result)
	}
	for _, rejected := range export.Rejected {
		report.Journeys = append(report.Journeys, importedJourney{Name: rejected.Name, IsFailed: true, Note: fmt.Sprintf("It cannot be read: %.500v", rejected.Err)})
	}
	for _, name := range slices.Sorted(maps.Keys(existingProviders)) {
		report.LeftOut = append(report.LeftOut, fmt.Sprintf("identity provider %q, because the realm already has one of that name", name))
	}
	return report, nil
}

// storeImportedDraft makes j the content of its journey's draft, as a step that can be undone, and completes result.
func (s screen) storeImportedDraft(r *ui.Request, file string, j tree.Journey, result *importedJourney) error {
	name := j.Tree.Name
	if err := checkNewName(name, journeys.Index{}); err != nil {
		return err
	}
	d, err := s.findDraft(r, name)
	if err != nil {
		return err
	}
	before, err := d.Encode()
	if err != nil {
		return err
	}
	hadChanges := d.HasChanges()
	if j, err = journeys.Normalize(j); err == nil {
		err = d.Import("Import "+file, j)
	}
	if err != nil {
		return ui.Invalid("", err.Error())
	}
	if !hadChanges && !d.HasChanges() {
		result.Note = "The published journey already has this content."
		return nil
	}
	if after, _ := d.Encode(); !slices.Equal(before, after) { // otherwise the form was sent twice
		if err := (&view{summary: &summary{Tree: j.Tree}, Draft: d, request: r}).saveDraft(); err != nil {
			return err
		}
		if hadChanges {
			result.Note = "It has replaced the draft by " + d.Author + ". Undo in the editor restores that."
		}
	}
	result.URL = r.URL(diagramPath, "name", name, "draft", "1")
	return nil
}

// listAttachments names what is published with a draft in addition to its journey.
func listAttachments(d *draft.Draft) (names []string) {
	attached := d.Attachments()
	for _, s := range attached.Scripts {
		names = append(names, "Script "+s.Name)
	}
	for name := range attached.EmailTemplates {
		names = append(names, "Email template "+name)
	}
	for name := range attached.Providers {
		names = append(names, "Identity provider "+name)
	}
	slices.Sort(names)
	return names
}

// pointToInnerDrafts rewrites the problems about inner journeys that exist only as drafts, and links their nodes to
// those drafts.
func (v *view) pointToInnerDrafts(problems tree.Report) tree.Report {
	if !slices.ContainsFunc(problems, func(p tree.Problem) bool { return p.Kind == tree.KindMissingInner }) {
		return problems
	}
	r := v.request
	drafts, _ := r.Client.JourneyDrafts(r.Context(), r.RealmPath()) // the problems are correct without the advice
	for i, p := range problems {
		for _, d := range drafts {
			if p.Kind != tree.KindMissingInner || d.Journey != tree.InnerTreeName(v.journey.Nodes[p.Node]) {
				continue
			}
			problems[i].Text = fmt.Sprintf("the inner journey %q is only a draft: publish it first", d.Journey)
			if v.Diagram != nil && v.Diagram.Node(p.Node) != nil {
				v.Diagram.Node(p.Node).InnerURL = r.URL(diagramPath, "name", d.Journey, "draft", "1")
			}
		}
	}
	return problems
}
