package journeys_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"os"
	"strings"
	"testing"

	"sojourn/actors/draft"
	"sojourn/actors/nodes"
	"sojourn/actors/tree"
	"sojourn/http/client"
	"sojourn/http/console/consoletest"
	manage "sojourn/http/manage/journeys"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
)

const riskScriptID = "cccccccc-0000-4000-8000-000000000001"

// publishFixture is a server whose journey Login calls Password, and whose journeys Staff and Guest share a script.
type publishFixture struct {
	server

	admin *consoletest.Browser
	api   *client.Client
}

func newPublishFixture(t *testing.T) publishFixture {
	s, chief := newServer(t)
	s.storeJourney("Factor", true, node{"Deny", "RetryLimitDecisionNode", "", map[string]string{"Retry": "failure", "Reject": "failure"}})
	s.storeJourney("Password", true,
		node{"Ask", "UsernameCollectorNode", "", map[string]string{"outcome": "Check"}},
		node{"Check", "DataStoreDecisionNode", "", map[string]string{"true": "success", "false": "Again"}},
		node{"Again", "RetryLimitDecisionNode", `"retryLimit":7,`, map[string]string{"Retry": "Ask", "Reject": "failure"}})
	s.storeJourney("Login", true, node{"Call", tree.InnerTreeType, `"tree":"Password",`, map[string]string{"true": "success", "false": "failure"}})
	s.store(realm.KindScript, riskScriptID, `{"name":"Risk","language":"JAVASCRIPT","script":["var score = 1;","outcome = 'true';"],"lastModifiedBy":"anna"}`)
	for _, name := range []string{"Staff", "Guest"} {
		s.storeJourney(name, true,
			node{name + " risk", "ScriptedDecisionNode", `"script":"` + riskScriptID + `","outcomes":["true","false"],`, map[string]string{"true": name + " mail", "false": "failure"}},
			node{name + " mail", "OneTimePasswordSmtpSenderNode", `"hostName":"a.example","fromEmailAddress":"a@example.com","password":"s3cret",`, map[string]string{"outcome": "success"}})
	}
	return publishFixture{s, chief, s.Client(t)}
}

func (p publishFixture) must(err error) {
	p.T.Helper()
	if err != nil {
		p.T.Fatal(err)
	}
}

func (p publishFixture) export(name string) (json.RawMessage, string) {
	p.T.Helper()
	raw, revision, err := p.api.ExportJourney(p.T.Context(), "/", name)
	p.must(err)
	return raw, revision
}

// replaceDraft stores a draft of the published journey after edit has changed it, and opens its review.
func (p publishFixture) replaceDraft(name string, edit func(*draft.Draft)) consoletest.Page {
	p.T.Helper()
	raw, revision := p.export(name)
	export, err := tree.DecodeExport(raw)
	p.must(err)
	d := draft.New(name, export.Journeys[0], revision)
	edit(d)
	content, err := d.Encode()
	p.must(err)
	stored, _ := p.api.JourneyDraft(p.T.Context(), "/", name)
	_, err = p.api.PutJourneyDraft(p.T.Context(), "/", name, stored.Rev, content)
	p.must(err)
	return p.review(name)
}

func (p publishFixture) review(name string) consoletest.Page {
	p.T.Helper()
	return p.admin.Get("/journeys/publish?draft=1&name=" + url.QueryEscape(name)).Expect(http.StatusOK)
}

func (p publishFixture) edit(name string, change func(tree.Journey)) consoletest.Page {
	p.T.Helper()
	return p.replaceDraft(name, func(d *draft.Draft) {
		j := d.Journey()
		change(j)
		p.must(d.Commit("edit", j))
	})
}

func reconnect(from, outcome, to string) func(tree.Journey) {
	return func(j tree.Journey) {
		j.Tree.Nodes[tree.NodeID(nodeID(from))].Connections[tree.Outcome(outcome)] = tree.NodeID(nodeID(to))
	}
}

func changeAttribute(nodeName, attribute, value string) func(tree.Journey) {
	return func(j tree.Journey) {
		j.Nodes[tree.NodeID(nodeID(nodeName))].Attributes[attribute] = json.RawMessage(value)
	}
}

func checkBoxes(names ...string) url.Values {
	fields := url.Values{}
	for _, name := range names {
		fields.Set(name, "true")
	}
	return fields
}

func expectNoText(t *testing.T, page consoletest.Page, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if strings.Contains(page.HTML, text) {
			t.Errorf("%s contains %q: %s", page.Path, text, page.Text())
		}
	}
}

func TestPublishWeakerInnerJourney(t *testing.T) {
	testenv.SkipUnlessSlow(t, "renders many pages")
	p := newPublishFixture(t)
	review := p.edit("Password", reconnect("Again", "Reject", "success")).Expect(http.StatusOK,
		"New In Password , a path to success verifies no credential. Ask Check false Again Reject Success", "New In Login , a path",
		"Again node modified connections Removed: Reject → Failure Added: Reject → Success Retry → Ask",
		"Administrators sign in with Login.", "sojourn journeys rollback Password 1 --force --secret SECRET_FILE")
	p.admin.Get(findLink(t, review, "Login / Call")).Expect(http.StatusOK, "Call Close")
	review.Submit("Publish", checkBoxes("acknowledged")).Expect(http.StatusBadRequest, "Check this box")
	review.Submit("Publish", checkBoxes("accept-findings")).Expect(http.StatusBadRequest, "Check this box")

	accepted := checkBoxes("accept-findings", "acknowledged")
	accepted.Set("note", "<b>lenient")
	review.Submit("Publish", accepted).Expect(http.StatusOK, "Version 2 was published", "rollback Password 1", "Version 2, current")
	review.Submit("Publish", accepted).Expect(http.StatusOK, "already has the content of the draft")
	p.admin.Get("/journeys/history?name=Password").Expect(http.StatusOK, "Version 2 Current <b>lenient")
	if p.readDraft("Password") != nil {
		t.Error("the published draft remains")
	}
	expectNoText(t, p.edit("Password", changeAttribute("Again", "retryLimit", "2")).Expect(http.StatusOK, "Already published In Password"), "accept-findings")
}

func TestAcknowledgmentAppliesOnlyToItsReview(t *testing.T) {
	testenv.SkipUnlessSlow(t, "renders many pages")
	p := newPublishFixture(t)
	accepted := checkBoxes("accept-findings", "acknowledged")
	for _, interfere := range []func(){
		func() { p.edit("Password", reconnect("Again", "Reject", "success")) }, // another revision with the same risks
		func() {
			p.storeJourney("Partner", true, node{"Call", tree.InnerTreeType, `"tree":"Password",`, map[string]string{"true": "success", "false": "failure"}})
		},
	} {
		review := p.edit("Password", reconnect("Again", "Reject", "success"))
		interfere()
		again := review.Submit("Publish", accepted).Expect(http.StatusPreconditionFailed, "Review it again")
		again.Submit("Publish", nil).Expect(http.StatusBadRequest, "Check this box")
	}
}

func TestStoredTestsDecideWhatToAcknowledge(t *testing.T) {
	testenv.SkipUnlessSlow(t, "renders many pages")
	p := newPublishFixture(t)
	p.storeJourney("Login", true,
		node{"Name", "UsernameCollectorNode", "", map[string]string{"outcome": "Secret"}},
		node{"Secret", "PasswordCollectorNode", "", map[string]string{"outcome": "Verify"}},
		node{"Verify", "DataStoreDecisionNode", "", map[string]string{"true": "success", "false": "failure"}})
	var rev string
	reviewWithTest := func(password string) consoletest.Page {
		var err error
		rev, err = p.api.PutJourneyTests(t.Context(), "/", "Login", rev, "journey: Login\nusers: {demo: Example-1}\ncases: [{name: one, steps: [[demo], ["+password+"]], end: success}]")
		p.must(err)
		return p.edit("Login", reconnect("Verify", "false", "Name"))
	}
	failing := reviewWithTest("wrong").Expect(http.StatusOK, "0 of 1 test passed", "No passing test")
	failing.Submit("Publish", checkBoxes("acknowledged")).Expect(http.StatusBadRequest, "do not pass Check this box")
	failing.Submit("Publish", checkBoxes("accept-tests")).Expect(http.StatusBadRequest, "my own access Check this box")
	reviewWithTest("Example-1").Expect(http.StatusOK, "A test signs in", "journeys rollback Login 1").Submit("Publish", nil).Expect(http.StatusOK, "Version 2 was published")
}

func TestLockoutIsRefused(t *testing.T) {
	p := newPublishFixture(t)
	review := p.edit("Password", reconnect("Check", "true", "failure")).Expect(http.StatusOK, `journey "Login" would have no path`, "sojourn journeys import Password.json")
	expectNoText(t, review, ">Publish<")
	p.edit("Password", func(j tree.Journey) { j.Tree.Enabled = false }).Expect(http.StatusOK, "would lock administrators out", `Login / Call : the inner journey "Password" is disabled`)

	login, _ := p.export("Login")
	for _, version := range [][]byte{bytes.Replace(login, []byte(`"enabled":true`), []byte(`"enabled":false`), 1), login} {
		_, err := p.api.PutJourney(t.Context(), "/", "Login", version, false)
		p.must(err)
	}
	const rollback = "/journeys/rollback?name=Login&version=2"
	p.admin.Get(rollback).Expect(http.StatusUnprocessableEntity, "would be disabled", "sojourn journeys rollback Login 2")
	p.admin.Post(rollback, checkBoxes("acknowledged")).Expect(http.StatusUnprocessableEntity)
}

func TestErrorsBlockPublishing(t *testing.T) {
	p := newPublishFixture(t)
	review := p.edit("Factor", changeAttribute("Deny", "retryLimit", `"many"`)).Expect(http.StatusOK, "error Deny :", "The draft has errors")
	expectNoText(t, review, ">Publish<")
	review = p.edit("Staff", func(j tree.Journey) { j.Tree.Entry = "" }).Expect(http.StatusOK, "no entry node")
	p.admin.Post(review.Path, nil).Expect(http.StatusPreconditionFailed)
}

func TestPublishSharedScriptAndSecrets(t *testing.T) {
	p := newPublishFixture(t)
	stored := func(kind realm.DocumentKind, id string) (realm.Document, error) {
		return p.Docs.Document(t.Context(), kind, realm.Root, id)
	}
	script, _ := stored(realm.KindScript, riskScriptID)
	review := p.edit("Staff", changeAttribute("Staff mail", "fromEmailAddress", `"b@example.com"`)).Expect(http.StatusOK, "Already published Unknown In Staff", "Not affected")
	expectNoText(t, review, "Guest", "s3cret")
	review.Submit("Publish", nil).Expect(http.StatusOK, "Version 2 was published")
	if after, _ := stored(realm.KindScript, riskScriptID); after.Rev != script.Rev {
		t.Error("an unchanged script was written")
	}
	if mail, _ := stored(realm.KindNode, nodeID("Staff mail")); !bytes.Contains(mail.Body, []byte("s3cret")) {
		t.Error("the secret was lost")
	}

	expectNoText(t, p.edit("Staff", changeAttribute("Staff mail", "password", `"s3cret2"`)).Expect(http.StatusOK, "password Changed. Secrets are not shown."), "s3cret")
	p.edit("Staff", changeAttribute("Staff mail", "hostName", `"b.example"`)).Expect(http.StatusOK, `node "Staff mail" loses its secret password`)
	p.edit("Staff", func(j tree.Journey) {
		s := j.Scripts[riskScriptID]
		s.Text = strings.Replace(s.Text, "1", "2", 1)
		j.Scripts[riskScriptID] = s
	}).Expect(http.StatusOK, "Removed: var score = 1; Added: var score = 2; outcome", "share a script or node: Guest", "New Unknown In Staff", "New Unknown In Guest")

	p.edit("Staff", func(j tree.Journey) {
		reconnect("Staff risk", "true", "failure")(j)
		delete(j.Tree.Nodes, tree.NodeID(nodeID("Staff mail")))
	}).Expect(http.StatusOK, "is deleted with its secret password").Submit("Publish", nil).Expect(http.StatusOK, "Version 3")
	if _, err := stored(realm.KindNode, nodeID("Staff mail")); !errors.Is(err, realm.ErrNoDocument) {
		t.Errorf("the removed node remains: %v", err)
	}
}

func TestPublishAfterAnotherChange(t *testing.T) {
	p := newPublishFixture(t)
	publishLimit := func(limit string) {
		raw, _ := p.export("Password")
		_, err := p.api.ImportJourney(t.Context(), "/", "Password", bytes.Replace(raw, []byte(`"retryLimit":7`), []byte(`"retryLimit":`+limit), 1), client.JourneyOptions{Note: "theirs"})
		p.must(err)
	}
	review := p.edit("Password", changeAttribute("Again", "retryLimit", "2"))
	publishLimit("5")
	outdated := review.Submit("Publish", checkBoxes("acknowledged")).Expect(http.StatusPreconditionFailed, "latest version, 2,", "theirs")
	outdated.Submit("Update the draft", nil).Expect(http.StatusOK, "have both changed", "Removed: 5 Added: 2")
	review = outdated.Submit("Update the draft", nil).Expect(http.StatusOK, "Publish as version 3")

	// A member stores the journey, and fails before it removes the draft.
	_, err := manage.Store(t.Context(), p.api, "/", p.readDraft("Password").Journey(), client.JourneyOptions{})
	p.must(err)
	p.review("Password").Expect(http.StatusOK, "Already published", "Close the draft")
	review.Submit("Publish", nil).Expect(http.StatusOK, "already has the content")
	if p.readDraft("Password") != nil {
		t.Error("the published draft remains")
	}
}

func TestPublishNewJourney(t *testing.T) {
	p := newPublishFixture(t)
	p.edit("Factor", changeAttribute("Deny", "retryLimit", "2"))
	p.must(p.api.DeleteTree(t.Context(), "/", "Factor"))
	p.review("Factor").Expect(http.StatusOK, "has been deleted").Submit("Update the draft", nil).Expect(http.StatusOK, "Deny node created").
		Submit("Publish", nil).Expect(http.StatusOK, "was published")
}

func TestReviewInRealmFromFiles(t *testing.T) {
	p := newPublishFixture(t)
	form := p.edit("Factor", changeAttribute("Deny", "retryLimit", "2"))
	p.Service.RealmsDir = "realms"
	review := p.review("Factor").Expect(http.StatusOK, "Added: 2", "managed from files")
	expectNoText(t, review, ">Publish<")
	if file := p.admin.Get(findLink(t, review, ">Download<")); !strings.Contains(file.HTML, "retryLimit: 2") {
		t.Errorf("downloaded %s", file.HTML)
	}
	form.Submit("Publish", nil).Expect(http.StatusConflict, "edit the files instead")
}

// Each journey is published as it was opened, and after an edit and its undo. Without the variable CORPUS,
// only the first files are tested.
func TestPublishingWithoutAChangeExportsTheSameJourney(t *testing.T) {
	testenv.SkipUnlessSlow(t, "renders many pages")
	files, _ := testenv.JourneyFiles(t, "frodo")
	if _, isRequested := os.LookupEnv("CORPUS"); !isRequested {
		files = files[:min(len(files), 5)]
	}
	for _, file := range files {
		raw, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		export, err := tree.DecodeExport(raw)
		if err != nil {
			t.Fatal(err)
		}
		p := newPublishFixture(t)
		for _, j := range export.Journeys {
			_, err := manage.Store(t.Context(), p.api, "/", j, client.JourneyOptions{Force: true})
			p.must(err)
		}
		for _, j := range export.Journeys {
			p.republish(j.Tree.Name)
		}
	}
}

func (p publishFixture) republish(name string) {
	before, revision := p.export(name)
	versions, err := p.api.JourneyVersions(p.T.Context(), "/", name)
	p.must(err)
	opened := p.review(name).Expect(http.StatusOK, "The draft equals the published journey", "No new findings")
	p.admin.Post(opened.Path, nil).Expect(http.StatusOK, "already has the content")
	p.replaceDraft(name, func(d *draft.Draft) {
		j := d.Journey()
		j.Tree.Description += " changed"
		p.must(d.Commit("edit", j))
		p.must(d.Undo())
	}).Expect(http.StatusOK, "The draft equals the published journey")
	p.admin.Post(opened.Path, nil).Expect(http.StatusOK, "already has the content")

	// The page skips the write for such a draft, so prove that the write would change nothing either.
	j := p.readDraft(name).Journey()
	if tree.Validate((&tree.Set{}).WithExport(tree.Export{Journeys: []tree.Journey{j}}), name, nodes.Builtin()).Err() == nil {
		stored, err := manage.FetchContent(p.T.Context(), p.api, "/")
		p.must(err)
		review, err := manage.ReviewJourney(p.T.Context(), p.api, stored, j)
		p.must(err)
		_, err = review.Publish(p.T.Context(), p.api, "/", revision, "", "")
		p.must(err)
	}
	_, err = manage.Store(p.T.Context(), p.api, "/", j, client.JourneyOptions{Force: true, Prune: true})
	p.must(err)

	after, newRevision := p.export(name)
	newVersions, err := p.api.JourneyVersions(p.T.Context(), "/", name)
	if !bytes.Equal(before, after) || newRevision != revision || len(newVersions) != len(versions) || err != nil {
		p.T.Errorf("%s has changed, and has %d versions (%v):\n%s\n%s", name, len(newVersions), err, before, after)
	}
}
