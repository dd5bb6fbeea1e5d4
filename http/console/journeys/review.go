package journeys

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"

	"sojourn/actors/shortform"
	"sojourn/actors/tree"
	"sojourn/http/changelog"
	"sojourn/http/client"
	"sojourn/http/console/ui"
	"sojourn/http/manage/journeys"
)

// reviewPage is the data of the page that shows what publishing a draft would do.
type reviewPage struct {
	*view

	Review *journeys.Review
	// IsRedundant is true if the published journey already has the content of the draft.
	IsRedundant bool
	// Outdated is nil unless the published journey has changed since the draft began.
	Outdated *newerVersion
	// NewFindings and OldFindings divide the findings by whether the published version has them too.
	NewFindings, OldFindings []journeys.Finding
	Tests                    testReport
	SignIns                  signInReport
	Guard                    lockoutGuard
	Form                     ui.Form

	// areTestsUnavailable is true if an outage or a busy sandbox has prevented the tests from running.
	areTestsUnavailable bool
}

// newerVersion describes how the published journey has changed since a draft began.
type newerVersion struct {
	changelog.JourneyVersion

	IsDeleted bool
}

// loadReview reviews the draft of the requested journey.
func (s screen) loadReview(r *ui.Request) (*reviewPage, error) {
	v, err := s.loadEditor(r)
	if err != nil {
		return nil, err
	}
	reviewed := v.Draft.JourneyToPublish()
	if err := v.loadIndex(journeys.QueryNodesOf(reviewed)); err != nil {
		return nil, err
	}
	stored, err := v.index.FetchAffected(r.Context(), r.Client, reviewed)
	if err != nil {
		return nil, err
	}
	published, _ := stored.Journey(v.Name) // a new journey has no tree
	published = s.types.OmitJourneySecrets(tree.Journey{Tree: published.Tree, Nodes: published.Nodes, Scripts: published.Scripts})
	revision := stored.Revisions[v.Name]
	v.runnable = stored.Bundle(reviewed)
	p := &reviewPage{view: v}
	isImported := revision != v.Draft.Base && s.isImportOfDraft(published, v)
	if isImported {
		reviewed = published
	}
	if p.Review, err = journeys.ReviewJourney(r.Context(), r.Client, stored.Content, reviewed); err != nil {
		return nil, err
	}
	if p.IsRedundant = isImported || p.Review.Unchanged || !v.Draft.HasChanges(); !p.IsRedundant && revision != v.Draft.Base {
		p.Outdated, err = v.describeNewerVersion(revision)
		return p, err
	}
	p.Review.Problems = v.pointToInnerDrafts(p.Review.Problems)
	for i, problem := range p.Review.Problems {
		p.Review.Problems[i].Text = nameNodes(problem.Text, v.runnable)
	}
	for _, f := range p.Review.Findings {
		if f.Existed {
			p.OldFindings = append(p.OldFindings, f)
		} else {
			p.NewFindings = append(p.NewFindings, f)
		}
	}
	if p.Tests, err = s.runStoredTests(v); err != nil {
		problem := r.Explain(err)
		p.Tests.Problem, p.areTestsUnavailable = problem.Message, problem.Status == http.StatusServiceUnavailable
	}
	if p.Review.Problems.Err() == nil && !p.IsRedundant {
		if p.SignIns, err = s.compareSignIns(p); err != nil {
			problem := r.Explain(err)
			p.SignIns.Problem = problem.Message
			p.areTestsUnavailable = p.areTestsUnavailable || problem.Status == http.StatusServiceUnavailable
		}
	}
	lockout := p.Review.Lockout
	p.Guard = v.guardLockout(lockout, r.CommandOn("journeys import", []string{v.Name + ".json"}))
	p.Guard.IsProven = p.Tests.SignsIn && !p.SignIns.StopsAll() && len(lockout.Problems) == 0 && slices.Equal(lockout.Journeys, []string{v.Name})
	p.Form = p.newForm()
	return p, nil
}

// isImportOfDraft reports whether the published journey has the same YAML as the draft. After the draft's download
// has been imported, only the IDs of their nodes differ, so updating the draft would duplicate its new nodes.
func (s screen) isImportOfDraft(published tree.Journey, v *view) bool {
	if published.Tree == nil || len(listAttachments(v.Draft.Draft)) > 0 {
		return false
	}
	edited := v.journey
	if v.request.FromFiles() { // a secret that was typed in the draft can never be published
		edited = s.types.OmitJourneySecrets(edited)
	}
	publishedYAML, publishedErr := shortform.Encode([]tree.Journey{published})
	editedYAML, editedErr := shortform.Encode([]tree.Journey{edited})
	return publishedErr == nil && editedErr == nil && bytes.Equal(publishedYAML, editedYAML)
}

// describeNewerVersion describes the published version, whose revision is not the one that the draft began with.
func (v *view) describeNewerVersion(revision string) (*newerVersion, error) {
	r := v.request
	newer := &newerVersion{IsDeleted: revision == ""}
	versions, err := r.Client.JourneyVersions(r.Context(), r.RealmPath(), v.Name)
	if err != nil && !client.IsStatus(err, http.StatusNotFound) {
		return nil, err
	}
	if len(versions) > 0 {
		newer.JourneyVersion = versions[0]
	}
	return newer, nil
}

// Obstacle returns why the draft cannot be published, or "" if it can.
func (p *reviewPage) Obstacle() string {
	switch {
	case p.Outdated != nil:
		return "The draft was not published, because the published journey has changed since the draft began."
	case p.Guard.Certain:
		return p.Guard.Refusal()
	case p.Review.Problems.Err() != nil:
		return "The draft has errors. Correct them before you publish it."
	}
	return ""
}

// HasFailingTests reports whether a stored test has failed or could not be run.
func (p *reviewPage) HasFailingTests() bool {
	return p.Tests.Failed > 0 || p.Tests.Skipped > 0 || p.Tests.Problem != ""
}

// listAcknowledgments returns a checkbox for each risk that the viewer must accept.
func (p *reviewPage) listAcknowledgments() (fields []ui.Field) {
	if n := len(p.NewFindings); n > 0 {
		fields = append(fields, ui.Field{Type: ui.Checkbox, Name: "accept-findings", Required: true, Label: "I accept " + ui.Count(n, "new path") + " with too few or unknown credentials"})
	}
	if p.HasFailingTests() {
		fields = append(fields, ui.Field{Type: ui.Checkbox, Name: "accept-tests", Required: true, Label: "Publish although the tests do not pass"})
	}
	if p.Guard.needsConsent() {
		fields = append(fields, p.Guard.newConsentField())
	}
	return fields
}

func (p *reviewPage) newForm() ui.Form {
	fields := []ui.Field{{Name: "note", Label: "Note", Help: "Optional. The history shows it with the new version."}}
	if p.SignIns.StopsAll() {
		fields = append(fields, p.newOverrideField())
	}
	return ui.Form{Action: p.URL(publishPath), Submit: "Publish", Destructive: p.SignIns.StopsAll(), Fields: slices.Concat(fields, p.listAcknowledgments(), p.listBindings())}
}

// listBindings returns the hidden fields that tie the form to the draft, and to the risks that the page shows.
// The risks also depend on other journeys, tests and settings.
func (p *reviewPage) listBindings() []ui.Field {
	hash := sha256.New()
	fmt.Fprintf(hash, "%q %q %#v %t %d", p.Review.AffectedJourneys, p.Review.Warnings, p.Review.Lockout, p.HasFailingTests(), p.SignIns.verdict())
	_ = json.NewEncoder(hash).Encode(p.Review.Objects) //nolint:errchkjson // they were decoded from JSON
	for _, result := range p.Tests.Results {
		if len(result.Failures) > 0 {
			fmt.Fprintf(hash, " %q", result.Name)
		}
	}
	for _, f := range p.NewFindings {
		fmt.Fprintf(hash, " %q %q %q", f.Journey, f.Summary(), f.Path)
	}
	return []ui.Field{{Type: ui.Hidden, Name: "rev", Value: p.Draft.Token()}, {Type: ui.Hidden, Name: "review", Value: hex.EncodeToString(hash.Sum(nil))}}
}

// isFormCurrent reports whether the submitted form was made from this review.
func (p *reviewPage) isFormCurrent() bool {
	return !slices.ContainsFunc(p.listBindings(), func(f ui.Field) bool { return p.request.Field(f.Name) != f.Value })
}

func errReviewChanged() error {
	return &ui.Error{Status: http.StatusPreconditionFailed, Message: "The draft was not published, because it or its effects have changed since you opened this page. Review it again."}
}

// checkForm returns why the submitted form must not publish the draft.
func (p *reviewPage) checkForm() error {
	switch {
	case p.Outdated != nil:
		return &ui.Error{Status: http.StatusPreconditionFailed, Message: p.Obstacle()}
	case !p.isFormCurrent() && p.areTestsUnavailable:
		return &ui.Error{Status: http.StatusServiceUnavailable, Message: "The draft was not published, because its tests cannot be run right now. Try again in a moment."}
	case !p.isFormCurrent():
		return errReviewChanged()
	case p.Obstacle() != "":
		return &ui.Error{Status: http.StatusUnprocessableEntity, Message: "The draft was not published."}
	}
	for _, field := range p.listAcknowledgments() {
		if !p.request.Checked(field.Name) {
			return ui.Invalid(field.Name, "Check this box to continue.")
		}
	}
	return p.checkOverride()
}

// render responds with the review. failure, if not nil, is the reason why the submitted form was refused.
func (p *reviewPage) render(failure error) error {
	r, page := p.request, ui.Page{Title: "Review " + p.Name + " – Journeys", Template: "journey-review", Data: p}
	if failure != nil {
		fresh := p.Form.Fields
		page.Status = p.Form.Reject(r, failure)
		page.Alert, p.Form.Error = p.Form.Error, ""
		for i, field := range fresh {
			if field.Name != "note" && !p.isFormCurrent() { // an acknowledgment applies only to the review that it was given for
				p.Form.Fields[i] = field
			}
		}
	}
	return r.Render(page)
}

// NodeLink returns the link to a node of the draft, or of another journey's published version.
func (p *reviewPage) NodeLink(journey string, id tree.NodeID, name string) ui.Link {
	if name == "" {
		name = cmp.Or(findNodeName(id, p.runnable), "Unnamed node")
	}
	link := ui.Link{Text: name, URL: p.NodeURL(id)}
	if journey != p.Name {
		link = ui.Link{Text: journey + " / " + link.Text, URL: p.journeyURL(diagramPath, journey, nil, "node", string(id))}
	}
	return link
}

// Findings returns the findings to list, the new ones first.
func (p *reviewPage) Findings() []journeys.Finding {
	return slices.Concat(p.NewFindings, p.OldFindings)
}

// HistoryURL returns the URL of the journey's versions.
func (p *reviewPage) HistoryURL() string { return p.journeyURL(historyPath, p.Name, nil) }
