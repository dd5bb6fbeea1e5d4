package journeys

import (
	"fmt"
	"net/http"
	"strconv"

	"sojourn/http/changelog"
	"sojourn/http/client"
	"sojourn/http/console/ui"
)

// The paths of the review of a draft, and of the form that moves a draft onto the published version.
const (
	publishPath = "/journeys/publish"
	rebasePath  = "/journeys/rebase"
)

// showReview shows what publishing the draft would do.
func (s screen) showReview(r *ui.Request) error {
	page, err := s.loadReview(r)
	if err != nil {
		return err
	}
	return page.render(nil)
}

// publishDraft publishes the draft, if its review still has the result that the form was made from.
func (s screen) publishDraft(r *ui.Request) error {
	page, err := s.loadReview(r)
	if err != nil {
		return err
	}
	if page.IsRedundant {
		return page.finishRedundantPublication()
	}
	if err := page.checkForm(); err != nil {
		return page.render(err)
	}
	var discarded string
	if page.Draft.YAML() == "" { // otherwise the draft stays, for its comments
		discarded = page.Draft.Rev
	}
	result, err := page.Review.Publish(r.Context(), r.Client, r.RealmPath(), page.Draft.Base, discarded, r.Field("note"))
	if client.IsStatus(err, http.StatusPreconditionFailed) { // another publication came first, possibly of the same form
		if page, err = s.loadReview(r); err != nil {
			return err
		}
		if page.IsRedundant {
			return page.finishRedundantPublication()
		}
		err = errReviewChanged()
	}
	if err != nil {
		return page.render(err)
	}
	return page.finishPublication(page.describePublication(result), result.Version)
}

func (p *reviewPage) describePublication(result changelog.Publication) ui.Notice {
	notice := ui.Notice{Text: fmt.Sprintf("Version %d was published. New logins use it.", result.Version)}
	if result.Version == 0 {
		notice.Text = "The draft was published. The journey's nodes and scripts changed at most in secrets or positions, so there is no new version."
	} else if len(p.Guard.Journeys) > 0 {
		notice.Warnings = []string{"Test a login in another browser before you sign out. If it fails, undo the change with the cluster secret: " + p.Guard.UndoCommand}
	}
	for _, warning := range result.Warnings {
		notice.Warnings = append(notice.Warnings, "Warning: "+warning+".")
	}
	return notice
}

// finishRedundantPublication completes the publication of a draft that equals the published journey. That is the case if
// the form was sent twice, or if a member failed before it could remove the draft.
func (p *reviewPage) finishRedundantPublication() error {
	notice := ui.Notice{Text: "The published journey already has the content of the draft."}
	if !p.Draft.HasChanges() {
		return p.request.Redirect(p.PublishedURL(), notice)
	}
	return p.finishPublication(notice, 0)
}

// finishPublication removes the published draft, and redirects to the published journey. Unless version is zero, that page
// counts only the logins on this version, so that earlier logins do not appear on a new connection.
func (p *reviewPage) finishPublication(notice ui.Notice, version int) error {
	if err := p.closePublishedDraft(); err != nil {
		notice.Warnings = append(notice.Warnings, "The draft still exists, because it was edited meanwhile or could not be removed. Review it again, or discard it.")
	}
	if version != 0 {
		return p.request.Redirect(p.request.URL(diagramPath, "name", p.Name, "version", strconv.Itoa(version)), notice)
	}
	return p.request.Redirect(p.PublishedURL(), notice)
}

// rebaseDraft moves the draft's changes onto the published version.
func (s screen) rebaseDraft(r *ui.Request) error {
	v, err := s.loadEditor(r)
	if err != nil {
		return err
	}
	published, revision, err := fetchPublished(r, v.Name)
	if err != nil {
		return err
	}
	if revision == v.Draft.Base { // the form was sent twice
		return r.Redirect(v.URL(publishPath), ui.Notice{})
	}
	if err := v.checkRevision(); err != nil {
		return err
	}
	conflicts, err := v.Draft.Rebase(published, revision)
	if err != nil {
		return ui.Invalid("", err.Error())
	}
	if err := v.saveDraft(); err != nil {
		return err
	}
	notice := ui.Notice{Text: "The draft was updated. Review it again."}
	if len(conflicts) > 0 {
		notice.Warnings = []string{"The draft and the published version have both changed " + ui.List(conflicts) + ". The draft's change replaces the other one."}
	}
	return r.Redirect(v.URL(publishPath), notice)
}
