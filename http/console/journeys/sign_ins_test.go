package journeys_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"sojourn/actors/script/scriptcheck"
	"sojourn/actors/tree"
	"sojourn/http/api/apitest"
	"sojourn/internal/realm"
)

// newScriptedFixture returns a server that compiles scripts. Its journey Login calls Password, which ends with a script.
func newScriptedFixture(t testing.TB) publishFixture {
	s, chief := newServerWith(t, func(c *apitest.Config) {
		c.Admin.CheckScript = scriptcheck.NewInProcess().Check
		c.Admin.CheckDraft = scriptcheck.NewInProcess().CheckDraft
	})
	s.store(realm.KindScript, riskScriptID, `{"name":"Risk","language":"JAVASCRIPT","script":["outcome = 'true';"]}`)
	s.storeJourney("Password", true,
		node{"Name", "UsernameCollectorNode", "", map[string]string{"outcome": "Secret"}},
		node{"Secret", "PasswordCollectorNode", "", map[string]string{"outcome": "Check"}},
		node{"Check", "DataStoreDecisionNode", "", map[string]string{"true": "Risk", "false": "failure"}},
		node{"Risk", "ScriptedDecisionNode", `"script":"` + riskScriptID + `","outcomes":["true"],`, map[string]string{"true": "success"}})
	s.storeJourney("Login", true, node{"Call", tree.InnerTreeType, `"tree":"Password",`, map[string]string{"true": "success", "false": "failure"}})
	return publishFixture{server: s, admin: chief, api: s.Client(t)}
}

func replaceScript(text string) func(tree.Journey) {
	return func(j tree.Journey) {
		s := j.Scripts[riskScriptID]
		s.Text = text
		j.Scripts[riskScriptID] = s
	}
}

func TestScriptThatDoesNotCompileIsNotApplied(t *testing.T) {
	p := newScriptedFixture(t)
	form := p.admin.Get("/journeys/script?name=Password&draft=1&node=" + nodeID("Risk"))
	form.Submit("Apply to the draft", url.Values{"source": {"// mine\nif (true {"}}).Expect(http.StatusBadRequest, "// mine", `"Risk", line 2: SyntaxError`)
	yaml := p.admin.Get("/journeys/yaml?name=Password&draft=1")
	applyYAML(t, yaml, "outcome =", "outcome = (").Expect(http.StatusBadRequest, "outcome = (", "line 1: SyntaxError")
	if _, err := p.api.JourneyDraft(t.Context(), "/", "Password"); err == nil {
		t.Error("a draft was stored")
	}
	form.Submit("Apply to the draft", url.Values{"source": {"if (false) new java.lang.Missing();"}}).Expect(http.StatusOK)
}

func TestScriptThatDoesNotCompileIsNotPublished(t *testing.T) {
	p := newScriptedFixture(t)
	review := p.edit("Password", replaceScript("if (true {")).Expect(http.StatusOK, `error Risk : script "Risk", line 1: SyntaxError`, "Cannot be published")
	if n := strings.Count(review.Text(), "SyntaxError"); n != 1 || len(review.Forms()) > 0 {
		t.Errorf("the error is listed %d times, with the forms %v", n, review.Forms())
	}
	p.edit("Password", func(j tree.Journey) {
		j.Tree.Enabled = false
		replaceScript("if (true {")(j)
	}).Expect(http.StatusOK, "error Risk")
	p.store(realm.KindScript, riskScriptID, `{"name":"Risk","language":"JAVASCRIPT","script":["if (true {"]}`)
	p.storeJourney("Login", true, node{"Other", "UsernameCollectorNode", "", map[string]string{"outcome": "success"}})
	p.edit("Password", func(j tree.Journey) { j.Tree.Description = "Unrelated" }).Expect(http.StatusOK, "Cannot be published")
	p.edit("Password", func(j tree.Journey) { j.Tree.Enabled = false }).Submit("Publish", nil).Expect(http.StatusOK, "was published")
}

func TestDraftThatStopsEveryoneNeedsAnOverride(t *testing.T) {
	p := newScriptedFixture(t)
	p.edit("Password", replaceScript("outcome = 'true'; // fine")).Expect(http.StatusOK, "Test users Sign in", "User in Login")
	p.edit("Password", replaceScript("systemEnv.getProperty('esv.a'); outcome = 'true';")).Expect(http.StatusOK, "Test users Unknown", "no value for esv.a")
	review := p.edit("Password", replaceScript("throw new Error('broken');")).Expect(http.StatusOK, "All are stopped", "plain Signs in Stopped", "broken", "At risk")
	review.Expect(http.StatusOK, "Nodes and scripts Fails in the sandbox", `fails in the sandbox node "Risk": `)
	if strings.Contains(review.Text(), nodeID("Risk")) {
		t.Errorf("the review names a node by its ID: %s", review.Text())
	}
	fields := checkBoxes("acknowledged", "accept-findings", "override")
	review.Submit("Publish", fields).Expect(http.StatusBadRequest, "was not published")
	fields.Set("override", "Password")
	review.Submit("Publish", fields).Expect(http.StatusOK, "was published")
}
