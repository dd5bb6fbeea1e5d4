package journeys_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"sojourn/actors/shortform"
	"sojourn/actors/tree"
	"sojourn/http/client"
	"sojourn/http/console/consoletest"
	"sojourn/http/journeytest"
	manage "sojourn/http/manage/journeys"
	"sojourn/internal/testenv"
)

const (
	tryURL   = "/journeys/try?name=Trial"
	testsURL = "/journeys/tests?name=Trial"
)

// trialJourneys has an inner journey, a script with a library, and a node with a secret.
const trialJourneys = `
journeys:
  Trial:
    nodes:
      Sign in: {type: PageNode, pageHeader: {en: Welcome}, nodes: [UsernameCollectorNode, PasswordCollectorNode], then: Check}
      Check: {type: DataStoreDecisionNode, then: {true: Risk, false: failure}}
      Risk:
        type: ScriptedDecisionNode
        outcomes: [low, high]
        script: |
          logger.error('<b>' + require('lib').greeting)
          action.goTo(httpClient.send('https://api.example.com/risk', {method: 'GET'}).get().status == 200 ? 'low' : 'high')
        then: {low: success, high: Factor}
      Factor: {type: InnerTreeEvaluatorNode, tree: Code, then: {true: success, false: failure}}
  Code:
    innerTreeOnly: true
    nodes:
      TOTP: {type: OathTokenVerifierNode, then: {successOutcome: success, notRegisteredOutcome: Send, else: failure}}
      Send: {type: OneTimePasswordGeneratorNode, then: Mail}
      Mail: {type: OneTimePasswordSmtpSenderNode, hostName: smtp.example.com, hostPort: 25, fromEmailAddress: a@example.com, password: smtp-secret, then: Enter}
      Enter: {type: OneTimePasswordCollectorDecisionNode, then: {true: success, false: failure}}
`

func newTrialServer(t *testing.T, realmPath string) (server, *consoletest.Browser) {
	t.Helper()
	s, browser := newServer(t)
	raw, _, err := shortform.Expand([]byte(trialJourneys))
	if err != nil {
		t.Fatal(err)
	}
	export, err := tree.DecodeExport(raw)
	if err != nil {
		t.Fatal(err)
	}
	library := `{"name":"lib","context":"LIBRARY","language":"JAVASCRIPT","evaluatorVersion":"2.0","script":"ZXhwb3J0cy5ncmVldGluZyA9ICdoZWxsbyc="}`
	if _, err := s.Client(t).PutScript(t.Context(), realmPath, nodeID("lib"), []byte(library)); err != nil {
		t.Fatal(err)
	}
	for _, j := range export.Journeys {
		if _, err := manage.Store(t.Context(), s.Client(t), realmPath, j, client.JourneyOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	return s, browser
}

func trySignIn(page consoletest.Page, user string) consoletest.Page {
	return page.Submit("Fill in "+user, nil).Submit("Sign in", nil)
}

// expectFocus checks that only the element whose tag contains part has the attribute autofocus.
func expectFocus(t *testing.T, page consoletest.Page, part string) {
	t.Helper()
	_, content, _ := strings.Cut(page.HTML, "<main")
	before, after, _ := strings.Cut(content, " autofocus")
	if tag := before[strings.LastIndex(before, "<"):]; !strings.Contains(tag, part) || strings.Contains(after, " autofocus") {
		t.Errorf("the focus is not only on %s, but on %s", part, tag)
	}
}

func TestTryAJourneyAndSaveItAsATest(t *testing.T) {
	testenv.SkipUnlessSlow(t, "renders many pages")
	_, browser := newTrialServer(t, "/alpha")
	page := browser.Get(tryURL+"&realm=/alpha").Expect(http.StatusOK, "Welcome", "totp Try-it-2468 authenticator app", "locked")
	expectFocus(t, page, `id="IDToken1"`)
	page = trySignIn(page, "totp").Expect(http.StatusOK, "Risk : high", `username "totp"`, "<b>hello", "GET https://api.example.com/risk Not sent")
	if count := strings.Count(page.HTML, `class="node on-path`); count != 4 {
		t.Errorf("%d nodes are on the path", count)
	}
	page = page.Submit("Enter the current TOTP code", nil).Expect(http.StatusOK, "The login has succeeded The user is totp", "in Code")
	expectFocus(t, page, `id="try-result"`)

	for range 2 {
		page.Submit("Save as a test", url.Values{"name": {"<i>TOTP"}}).Expect(http.StatusOK, "1 of 1 test passed", "<i>TOTP Passed", "Risk low")
	}
	back := page.Submit("Back one step", nil).Expect(http.StatusOK, "Enter the current TOTP code")
	expectFocus(t, back.Submit("Save as a test", url.Values{"name": {"<i>TOTP"}}).Expect(http.StatusBadRequest, "Another test has this name"), `name="name"`)

	page = back.Submit("Use this response", url.Values{"status": {"200"}}).Expect(http.StatusOK, "Risk : low", "has succeeded")
	page.Submit("Use this response", url.Values{"status": {"7"}}).Expect(http.StatusOK, "from 100 to 599", "has succeeded")
	page.Submit("Save as a test", url.Values{"name": {"low risk"}}).Expect(http.StatusOK, "2 of 2 tests passed")
	trySignIn(page.Submit("Start again", nil), "locked").Expect(http.StatusOK, "The login has failed")
}

// The two downloads are all that the command needs.
func TestDownloadedTestsPass(t *testing.T) {
	s, browser := newTrialServer(t, "/")
	if _, err := s.Client(t).PutJourneyTests(t.Context(), "/", "Trial", "", "journeys: other.yaml # ours\njourney: Trial\ncases: [{name: starts, steps: [header: Welcome]}]"); err != nil {
		t.Fatal(err)
	}
	page := trySignIn(browser.Get(tryURL), "plain").Expect(http.StatusOK, "To plain@example.com")
	page = page.Submit("Enter the code that was sent", nil).Submit("Save as a test", url.Values{"name": {"code"}})
	page.Expect(http.StatusOK, "2 of 2 tests passed", "sojourn journeys test Trial.test.yaml")

	tests, journeys := browser.Get(findLink(t, page, "Download Trial.test.yaml")), browser.Get(findLink(t, page, "Download Trial.journeys.json"))
	if !strings.Contains(tests.HTML, "journeys: Trial.journeys.json # ours") || strings.Contains(journeys.HTML, "smtp-secret") {
		t.Errorf("the files are\n%s\n%s", tests.HTML, journeys.HTML)
	}
	f, err := journeytest.ParseFile([]byte(tests.HTML))
	if err != nil {
		t.Fatal(err)
	}
	export, err := tree.DecodeExport([]byte(journeys.HTML))
	if err != nil {
		t.Fatal(err)
	}
	suite, err := journeytest.New(f, export)
	if err != nil {
		t.Fatal(err)
	}
	if result, err := suite.Run(t.Context(), &f.Cases[1]); err != nil || len(result.Failures) > 0 {
		t.Errorf("%v, %q", err, result.Failures)
	}
}

func TestTryAndTestTheDraft(t *testing.T) {
	testenv.SkipUnlessSlow(t, "renders many pages")
	s, browser := newTrialServer(t, "/")
	failed := browser.Get(tryURL+"&draft=1").Submit("Sign in", url.Values{"IDToken1": {"plain"}, "IDToken2": {"wrong"}})
	failed.Submit("Save as a test", url.Values{"name": {"refuses"}}).Expect(http.StatusOK, "Results for the draft", "1 of 1 test passed")
	if s.readDraft("Trial") != nil {
		t.Error("trying a journey has stored a draft")
	}
	stale := trySignIn(browser.Get(tryURL+"&draft=1"), "totp").Submit("Enter the current TOTP code", nil)

	editor := browser.Get(editorPath("Trial", ""))
	editor = browser.Get(findLink(t, editor, "Add a node at the start"))
	for _, form := range editor.Forms() {
		if strings.HasPrefix(form.Button, "Username Collector ") {
			editor = browser.Post(form.Action, form.Fields).Expect(http.StatusOK)
		}
	}
	browser.Get(findLink(t, editor, "Show the page")).Expect(http.StatusOK, "What users see Username or email Continue")
	browser.Get(testsURL+"&draft=1").Expect(http.StatusOK, "0 of 1 test passed", "step 1: asked NameCallback")
	browser.Get(testsURL).Expect(http.StatusOK, "1 of 1 test passed")
	stale.Submit("Save as a test", url.Values{"name": {"stale"}}).Expect(http.StatusOK, "the journey has changed", "No node has finished")
}

func TestTryAnInnerJourneySignedIn(t *testing.T) {
	_, browser := newTrialServer(t, "/")
	page := browser.Get("/journeys/try?name=Code").Submit("Start signed in as totp", nil).Expect(http.StatusOK, "Started signed in as totp")
	page.Submit("Enter the current TOTP code", nil).Submit("Save as a test", url.Values{"name": {"n"}}).Expect(http.StatusOK, "1 of 1 test passed", "forceStart: true")
	browser.Post(tryURL, url.Values{"state": {"["}}).Expect(http.StatusBadRequest)
}

func TestEditTheTestFile(t *testing.T) {
	_, browser := newTrialServer(t, "/")
	const text = "journey: Trial\nusers: {ours: Secret1!}\ncases:\n- name: starts\n  steps: [header: Welcome]"
	save := func(page consoletest.Page, text string) consoletest.Page {
		return page.Submit("Save and run", url.Values{"text": {text}})
	}
	empty := browser.Get(testsURL).Expect(http.StatusOK, "This journey has no tests")
	save(empty, text+"\n  edn: failure").Expect(http.StatusBadRequest, `Line 6 (edn: failure): unknown key "edn"`, "name: starts")
	saved := save(empty, text).Expect(http.StatusOK, "1 of 1 test passed", "take 0 of")
	save(empty, text).Expect(http.StatusOK)
	save(empty, text+"\n# mine").Expect(http.StatusPreconditionFailed, "Someone else changed", "# mine")
	save(empty, "").Expect(http.StatusOK, "1 of 1 test passed")
	browser.Get(tryURL).Expect(http.StatusOK, "ours Secret1!")
	save(saved, " ").Expect(http.StatusOK, "This journey has no tests")
}
