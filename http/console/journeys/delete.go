package journeys

import (
	"fmt"
	"net/http"

	"sojourn/actors/tree"
	"sojourn/http/client"
	"sojourn/http/console/ui"
	"sojourn/http/manage/journeys"
)

// deletion is a published journey that the viewer is about to delete.
type deletion struct {
	*view

	// revision is the revision of the published journey, and draftRev that of its stored draft, or "".
	revision, draftRev string
}

// deleteJourney asks to confirm the deletion of a journey and its draft, and performs it when the form is sent.
func (s screen) deleteJourney(r *ui.Request) error {
	if r.FromFiles() {
		return &ui.Error{
			Status: http.StatusConflict, Title: "The journey cannot be deleted here",
			Message: "Journeys are managed from files. To delete one, remove it from the server's realms directory.",
		}
	}
	d, err := s.loadDeletion(r)
	if err != nil {
		return err
	}
	dialog := d.newDialog()
	lockout, err := r.Client.PreviewJourneyDeletion(r.Context(), r.RealmPath(), d.Name)
	if err != nil {
		return err
	}
	guard := d.guardLockout(lockout, dialog.Commands[0])
	if err := guard.addTo(&dialog); err != nil {
		return err
	}
	if !r.IsPost() {
		return r.RenderDialog(dialog, nil)
	}
	if err := guard.checkConsent(r); err != nil {
		return r.RenderDialog(dialog, err)
	}
	if r.Field("rev") != d.token() {
		return &ui.Error{
			Status: http.StatusPreconditionFailed, Title: "The journey has changed",
			Message: "The journey was not deleted, because it or its draft has changed since you opened the page. Check the journey, and delete it again.",
		}
	}
	warnings, err := d.deleteWithDraft()
	if err != nil {
		return r.RenderDialog(dialog, err)
	}
	return r.Redirect(r.URL(listPath), ui.Notice{Text: "The journey " + d.Name + " was deleted.", Warnings: warnings, Command: dialog.Commands[0]})
}

// loadDeletion loads the requested journey, its draft and what uses it.
func (s screen) loadDeletion(r *ui.Request) (d deletion, err error) {
	name := r.Query("name")
	if d.view, err = loadSummary(r); err != nil {
		return d, err
	}
	var published tree.Journey
	if published, d.revision, err = fetchPublished(r, name); err == nil {
		err = d.loadIndex(journeys.QueryNodesOf(published))
	}
	if err != nil {
		return d, err
	}
	stored, err := s.loadStoredDraft(r, name)
	if stored != nil {
		if d.draftRev = stored.Rev; stored.HasChanges() {
			d.PendingDraft = stored
		}
	}
	return d, err
}

// token identifies the journey and the draft that the confirmation describes.
func (d deletion) token() string { return d.revision + "/" + d.draftRev }

func (d deletion) newDialog() ui.Dialog {
	r := d.request
	dialog := ui.Dialog{
		Title: "Delete the journey " + d.Name,
		Intro: "Its scripts, stored tests and history remain, so you can restore it on the command line, except for its secrets.",
		Effects: append(d.describeUses(), fmt.Sprintf("The journey is deleted with %s that no other journey uses.",
			ui.Count(d.index.CountExclusiveNodes(d.Name), "node"))),
		Form:     ui.Form{Submit: "Delete journey", Destructive: true, Cancel: r.URL(listPath), Fields: []ui.Field{{Type: ui.Hidden, Name: "rev", Value: d.token()}}},
		Commands: []string{r.CommandOn("journeys delete", []string{d.Name})},
	}
	if d.PendingDraft != nil {
		dialog.Effects = append(dialog.Effects, "Its draft, which "+d.PendingDraft.Author+" edited last, is discarded and cannot be restored.")
		dialog.Commands = append(dialog.Commands, r.CommandOn("journeys drafts discard", []string{d.Name}))
	}
	return dialog
}

// describeUses returns a sentence for each kind of login that fails without the journey.
func (v *view) describeUses() (uses []string) {
	if v.IsDefault {
		uses = append(uses, "It is the default journey, so the login page of this realm stops working.")
	}
	if names := listLinkTexts(v.Applications); len(names) > 0 {
		if v.MoreApplications > 0 {
			names = append(names, ui.Count(v.MoreApplications, "other application"))
		}
		uses = append(uses, "Users can no longer sign in to "+ui.List(names)+".")
	}
	if names := listLinkTexts(v.Callers); len(names) > 0 {
		uses = append(uses, "It is an inner journey of "+ui.List(names)+", whose logins can no longer complete.")
	}
	if len(uses) == 0 {
		uses = append(uses, "No application or other journey is configured to use it. Login URLs that name it stop working.")
	}
	return uses
}

func listLinkTexts(links []ui.Link) (texts []string) {
	for _, link := range links {
		texts = append(texts, link.Text)
	}
	return texts
}

// deleteWithDraft deletes the journey and its draft. It returns a warning if an edit has preserved the draft.
func (d deletion) deleteWithDraft() (warnings []string, _ error) {
	r := d.request
	if err := r.Client.DeleteJourney(r.Context(), r.RealmPath(), d.Name, client.JourneyOptions{IfMatch: d.revision, DiscardDraft: d.draftRev}); err != nil {
		return nil, err
	}
	if _, err := r.Client.JourneyDraft(r.Context(), r.RealmPath(), d.Name); err == nil {
		warnings = append(warnings, "Its draft was edited meanwhile, and is still in the list.")
	}
	return warnings, nil
}
