package journeys

import (
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"sojourn/actors/draft"
	"sojourn/actors/tree"
	"sojourn/http/client"
	"sojourn/http/console/ui"
)

// openDraft is the draft of a journey during one request.
type openDraft struct {
	*draft.Draft

	// Rev is the revision of the stored draft. It is empty until the first edit stores the draft.
	Rev string
	// Author and Time describe the latest edit.
	Author string
	Time   time.Time

	// decodeErr is the reason why the stored draft cannot be read. Draft is then empty.
	decodeErr error
}

// HasChanges reports whether the draft differs from its published version. It assumes so for an unreadable draft,
// which a later release may have written, so that nothing replaces it.
func (d *openDraft) HasChanges() bool { return d.decodeErr != nil || d.Draft.HasChanges() }

// Token identifies the content of the draft, even if it is not stored. Forms carry it in the field "rev".
func (d *openDraft) Token() string { return d.Rev + "/" + d.Base }

// draftDecoder is a draft.Decoder that all requests share.
type draftDecoder struct {
	mu      sync.Mutex
	decoder draft.Decoder
}

func (d *draftDecoder) decode(name string, data []byte) (*draft.Draft, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.decoder.Decode(name, data)
}

func errNoJourney() error {
	return ui.NotFound("The journey does not exist", "It may have been deleted or renamed.")
}

// fetchPublished returns the published version of a journey without its secrets, and its revision. Both are zero
// if there is no such journey.
func fetchPublished(r *ui.Request, name string) (_ tree.Journey, revision string, err error) {
	raw, revision, err := r.Client.ExportJourney(r.Context(), r.RealmPath(), name)
	if client.IsStatus(err, http.StatusNotFound) {
		return tree.Journey{}, "", nil
	}
	if err != nil {
		return tree.Journey{}, "", err
	}
	j, err := tree.DecodeJourney(raw)
	if err != nil {
		return tree.Journey{}, "", fmt.Errorf("decode the journey %q: %w", name, err)
	}
	return j, revision, nil
}

// loadStoredDraft returns the stored draft of a journey, or nil if it has none.
func (s screen) loadStoredDraft(r *ui.Request, name string) (*openDraft, error) {
	stored, err := r.Client.JourneyDraft(r.Context(), r.RealmPath(), name)
	if client.IsStatus(err, http.StatusNotFound) {
		return nil, nil //nolint:nilnil // most journeys have no draft
	}
	if err != nil {
		return nil, err
	}
	d := &openDraft{Rev: stored.Rev, Author: stored.Author, Time: stored.Time}
	if d.Draft, d.decodeErr = s.drafts.decode(name, stored.Content); d.decodeErr != nil {
		d.Draft = draft.New(name, tree.Journey{}, "")
	}
	return d, nil
}

// loadDraft returns the draft of a journey. A draft without changes follows the published version.
func (s screen) loadDraft(r *ui.Request, name string) (*openDraft, error) {
	if tree.CheckName(name) != nil {
		return nil, errNoJourney()
	}
	d, err := s.findDraft(r, name)
	if err == nil && d.IsEmpty() {
		return nil, errNoJourney()
	}
	return d, err
}

// findDraft is like loadDraft, but returns an empty draft if the journey does not exist.
func (s screen) findDraft(r *ui.Request, name string) (*openDraft, error) {
	d, err := s.loadStoredDraft(r, name)
	if d != nil && d.decodeErr != nil {
		return nil, &ui.Error{Status: http.StatusConflict, Title: "The draft cannot be opened", Message: fmt.Sprintf(
			"This release cannot read the draft: %v. Open it with the release that stored it, or discard it: %s",
			d.decodeErr, r.CommandOn("journeys drafts discard", []string{name}))}
	}
	if err != nil || d != nil && d.HasChanges() {
		return d, err
	}
	published, revision, err := fetchPublished(r, name)
	switch {
	case err != nil:
		return nil, err
	case d == nil:
		return &openDraft{Draft: draft.New(name, published, revision)}, nil
	case revision == "": // a deleted journey has left the draft behind
		d.Draft = draft.New(name, published, revision)
	case d.Base != revision:
		_, err = d.Rebase(published, revision)
	}
	return d, err
}

// errDraftChanged returns the error for a form that was made from an earlier state of the draft.
func errDraftChanged() error {
	return &ui.Error{
		Status: http.StatusPreconditionFailed, Title: "The draft has changed",
		Message: "The draft has changed since you opened this page, so your change was not applied. Check the current draft, and apply your change again if it is still needed.",
	}
}

// checkRevision returns an error unless the submitted form was made from the current state of the draft.
func (v *view) checkRevision() error {
	if v.Draft == nil || v.request.Field("rev") != v.Draft.Token() {
		return errDraftChanged()
	}
	return nil
}

// saveDraft stores v.Draft, unless another request has changed the stored draft since it was loaded.
func (v *view) saveDraft() error {
	r := v.request
	content, err := v.Draft.Encode()
	if err != nil {
		return err
	}
	rev, err := r.Client.PutJourneyDraft(r.Context(), r.RealmPath(), v.Name, v.Draft.Rev, content)
	if client.IsStatus(err, http.StatusPreconditionFailed) {
		return errDraftChanged()
	}
	if err == nil {
		v.Draft.Rev = rev
	}
	return err
}

// deleteDraft deletes the stored draft, unless another request has changed it since it was loaded.
func (v *view) deleteDraft() error {
	if v.Draft.Rev == "" {
		return nil
	}
	err := v.request.Client.DeleteJourneyDraft(v.request.Context(), v.request.RealmPath(), v.Name, v.Draft.Rev)
	switch {
	case client.IsStatus(err, http.StatusPreconditionFailed):
		return errDraftChanged()
	case client.IsStatus(err, http.StatusNotFound):
		return nil
	}
	return err
}

// closePublishedDraft removes a draft that has been published. If the draft has a YAML text, a draft without
// changes replaces it, so that the author's comments are still there at the next edit.
func (v *view) closePublishedDraft() error {
	text := v.Draft.YAML()
	if text == "" {
		return v.deleteDraft()
	}
	published, revision, err := fetchPublished(v.request, v.Name)
	if err != nil {
		return err
	}
	v.Draft.Draft = draft.New(v.Name, published, revision)
	err = v.Draft.CommitYAML("", published, text)
	if err == nil {
		_, err = v.Draft.Rebase(published, revision) // clears the undo history
	}
	if err != nil {
		return errors.Join(err, v.deleteDraft())
	}
	return v.saveDraft()
}

// discardDraft asks to confirm that the draft is to be discarded, and deletes it when the form is sent.
func (s screen) discardDraft(r *ui.Request) error {
	v, err := s.loadEditor(r)
	if err != nil {
		return err
	}
	dialog := ui.Dialog{
		Title:   "Discard the draft of " + v.Name,
		Effects: []string{"The draft and its undo history are deleted for all administrators. The published journey does not change."},
		Form: ui.Form{
			Submit: "Discard draft", Destructive: true, Cancel: v.DiagramURL(),
			Fields: []ui.Field{{Type: ui.Hidden, Name: "rev", Value: v.Draft.Token()}},
		},
	}
	next := r.URL(diagramPath, "name", v.Name)
	if v.Draft.Base == "" {
		dialog.Effects, next = []string{"This journey has never been published, so it is deleted with the draft."}, r.URL(listPath)
	}
	if v.Draft.Author != "" {
		dialog.Intro = "It was last edited by " + v.Draft.Author + "."
	}
	if !r.IsPost() {
		return r.RenderDialog(dialog, nil)
	}
	if v.Draft.Rev != "" { // otherwise the form has been sent twice
		if err := v.checkRevision(); err != nil {
			return err
		}
	}
	if err := v.deleteDraft(); err != nil {
		return err
	}
	return r.Redirect(next, ui.Notice{Text: "The draft was discarded."})
}
