package journeys_test

import (
	"crypto/rand"
	"fmt"
	"html"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"sojourn/actors/tree"
	"sojourn/http/api/apitest"
	"sojourn/http/console/consoletest"
	"sojourn/http/console/journeys"
	"sojourn/http/console/logins"
	"sojourn/http/console/ui"
	"sojourn/http/logbook"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

type server struct{ *consoletest.Server }

// node is a node of a test journey. attributes holds the members of a JSON object, and next maps
// outcomes to node names, "success" or "failure".
type node struct {
	name, nodeType, attributes string
	next                       map[string]string
}

func nodeID(name string) string {
	switch name {
	case "success":
		return string(tree.Success)
	case "failure":
		return string(tree.Failure)
	}
	return string(tree.DerivedID("test", name))
}

func (s server) store(kind realm.DocumentKind, id, body string) {
	s.T.Helper()
	if _, _, err := s.Docs.PutDocument(s.T.Context(), realm.Document{Kind: kind, Realm: realm.Root, ID: id, Body: []byte(body)}, realm.Precondition{}); err != nil {
		s.T.Fatal(err)
	}
}

// storeJourney stores a journey that starts at its first node.
func (s server) storeJourney(name string, enabled bool, nodes ...node) {
	t := tree.Tree{Name: name, Enabled: enabled, Entry: tree.NodeID(nodeID(nodes[0].name)), Nodes: map[tree.NodeID]tree.Vertex{}}
	for _, n := range nodes {
		vertex := tree.Vertex{Type: n.nodeType, DisplayName: n.name, Connections: map[tree.Outcome]tree.NodeID{}}
		for outcome, target := range n.next {
			vertex.Connections[tree.Outcome(outcome)] = tree.NodeID(nodeID(target))
		}
		t.Nodes[tree.NodeID(nodeID(n.name))] = vertex
		s.store(realm.KindNode, nodeID(n.name), fmt.Sprintf(`{%s"_id":%q,"_type":{"_id":%q}}`, n.attributes, nodeID(n.name), n.nodeType))
	}
	body, err := t.Encode()
	if err != nil {
		s.T.Fatal(err)
	}
	s.store(realm.KindTree, name, string(body))
}

// newServer returns a server whose journey Login calls the journey Factor, which calls Login again.
func newServer(t testing.TB) (server, *consoletest.Browser) { return newServerWith(t, nil) }

// newServerWith is like newServer, and lets configure change the REST API.
func newServerWith(t testing.TB, configure func(*apitest.Config)) (server, *consoletest.Browser) {
	s := server{consoletest.New(t, consoletest.Config{API: configure, Screens: []ui.Screen{journeys.Screen(rand.Reader, consoletest.NewSandbox()), logins.Screen()}})}
	s.storeJourney("Login", true,
		node{"Ask", "UsernameCollectorNode", "", map[string]string{"outcome": "Check"}},
		node{"Check", "DataStoreDecisionNode", "", map[string]string{"true": "Second factor", "false": "Again"}},
		node{"Again", "RetryLimitDecisionNode", `"retryLimit":7,`, map[string]string{"Retry": "Ask", "Reject": "failure"}},
		node{"Second factor", tree.InnerTreeType, `"tree":"Factor",`, map[string]string{"true": "success", "false": "failure"}})
	s.storeJourney("Factor", true, node{"Restart", tree.InnerTreeType, `"tree":"Login",`, map[string]string{"true": "success", "false": "failure"}})
	return s, s.SignIn("/", "chief")
}

// findLink returns the URL of the first link whose start tag and content match pattern.
func findLink(t *testing.T, page consoletest.Page, pattern string) string {
	t.Helper()
	for _, link := range regexp.MustCompile(`<a [^>]*?href="([^"#]*).*?</a>`).FindAllStringSubmatch(page.HTML, -1) {
		if regexp.MustCompile(pattern).MatchString(link[0]) {
			return html.UnescapeString(link[1])
		}
	}
	t.Fatalf("%s has no link %s", page.Path, pattern)
	return ""
}

func TestList(t *testing.T) {
	s, chief := newServer(t)
	s.storeJourney("<b>Old", false, node{"Name", "UsernameCollectorNode", "", nil})
	s.store(realm.KindClient, "wiki", `{"advancedOAuth2ClientConfig":{"treeName":"Factor"}}`)
	s.store(realm.KindClient, "cron", `{"advancedOAuth2ClientConfig":{"grantTypes":["client_credentials"]}}`)
	for i := range 6 {
		s.store(realm.KindClient, fmt.Sprint("app", i), `{}`)
	}
	page := chief.Get("/journeys").Expect(http.StatusOK,
		"Actions Login Default app0 , app1 , app2 , app3 and 2 more Called by Factor 4 Enabled", "<b>Old 1 Disabled", "Factor wiki Called by Login 1 Enabled")
	chief.Get(findLink(t, page, "Old")).Expect(http.StatusOK, "<b>Old Disabled", `outcome "outcome" is not connected`)
	chief.Get("/journeys?realm=/alpha").Expect(http.StatusOK, "This realm has no journeys", "The default journey Login does not exist", "journeys add login --realm /alpha")

	for i := range 200 {
		s.store(realm.KindClient, fmt.Sprint("zone", i), `{}`)
	}
	chief.Get("/journeys").Expect(http.StatusOK, "app3 and 202 more", "Factor wiki")
}

func TestMissingJourneyAndOutage(t *testing.T) {
	s, chief := newServer(t)
	chief.Get("/journeys/view?name=Gone").Expect(http.StatusNotFound, "The journey does not exist")
	chief.Get("/journeys/view?name=Login&node=gone&via=Gone").Expect(http.StatusOK, "Journeys Login", "About this journey")
	s.Docs.FailWith(&unavailable.Error{Reason: "no leader"})
	for _, path := range []string{"/journeys", "/journeys/view?name=Login"} {
		chief.Get(path).Expect(http.StatusServiceUnavailable)
	}
}

func TestInnerJourneysHaveABreadcrumb(t *testing.T) {
	_, chief := newServer(t)
	for _, path := range []string{"/journeys/view", "/journeys/nodes"} {
		outer := chief.Get(path+"?name=Login").Expect(http.StatusOK, "Journeys Login Default")
		inner := chief.Get(findLink(t, outer, "name=Factor&amp;realm=%2F&amp;via")).Expect(http.StatusOK, "Journeys Login Factor Enabled")
		chief.Get(findLink(t, inner, "name=Login&amp;realm=%2F&amp;via")).Expect(http.StatusOK, "Journeys Login Default")
	}
}

func TestListView(t *testing.T) {
	_, chief := newServer(t)
	chief.Get("/journeys/nodes?name=Login").Expect(http.StatusOK, "starts at: Ask", "Check Data Store Decision True → Second factor False → Again", "Retry → Ask Reject → Failure")
}

func TestPanelDescribesTheSelectedNode(t *testing.T) {
	_, chief := newServer(t)
	page := chief.Get(findLink(t, chief.Get("/journeys/view?name=Login"), "<title>Again"))
	page.Expect(http.StatusOK, "Again Close Retry Limit Decision", "Retry → Ask The limit", "Retry Limit 7", "1 attribute with the default value")
	if count := strings.Count(page.HTML, `class="node selected"`); count != 1 {
		t.Errorf("%d nodes are selected", count)
	}
}

func TestPanelShowsNoSecrets(t *testing.T) {
	s, chief := newServer(t)
	s.store(realm.KindNode, nodeID("Captcha"), fmt.Sprintf(`{"_id":%q,"_type":{"_id":"CaptchaNode"},"siteKey":"<i>site","secretKey":"hush"}`, nodeID("Captcha")))
	s.storeJourney("Secrets", true,
		node{"Page", tree.PageType, fmt.Sprintf(`"nodes":["%s:CaptchaNode:Captcha"],`, nodeID("Captcha")), nil},
		node{"LDAP", "LdapDecisionNode", `"adminPassword":"hush","adminPassword-encrypted":"hush",`, nil},
		node{"Vendor", "AcmeNode", `"license":"hush",`, nil})
	for name, want := range map[string][]string{
		"Page":   {"On this page: Captcha", "<i>site", "Secret, not shown"},
		"LDAP":   {"Secret, not shown", "could be secrets: adminPassword-encrypted"},
		"Vendor": {"does not support the node type AcmeNode", "could be secrets: license"},
	} {
		if page := chief.Get("/journeys/view?name=Secrets&node="+nodeID(name)).Expect(http.StatusOK, want...); strings.Contains(page.HTML, "hush") {
			t.Errorf("the panel of %s shows a secret", name)
		}
	}
}

func TestLoginPath(t *testing.T) {
	s, chief := newServer(t)
	visit := func(name, outcome string) logbook.Node {
		return logbook.Node{Tree: "Login", ID: nodeID(name), Name: name, Outcome: outcome}
	}
	login := func(id, realmPath string, nodes ...logbook.Node) logbook.Login {
		return logbook.Login{ID: id, Realm: realmPath, Tree: "Login", User: "anna", Outcome: logbook.Waits, Steps: []logbook.Step{{Nodes: nodes}}}
	}
	s.History.All = []logbook.Login{
		login("a1", "/", visit("Ask", "outcome"), visit("Check", "true")), login("b2", "/", visit("Removed", "true")), login("c3", "/alpha"),
	}

	page := chief.Get(findLink(t, chief.Get("?login=a1"), "Show the path")).Expect(http.StatusOK, "a login by anna", "Ask : Next Check : True")
	if nodes, edges := strings.Count(page.HTML, `class="node on-path"`), strings.Count(page.HTML, `class="edge on-path"`); nodes != 3 || edges != 3 {
		t.Errorf("%d nodes and %d edges are marked, want 3 and 3", nodes, edges)
	}
	chief.Get(findLink(t, page, ">List<")).Expect(http.StatusOK, "True → Second factor Taken by the login False → Again Second factor")
	chief.Get(findLink(t, page, "Inner journey Factor")).Expect(http.StatusOK, "has not completed a node of this journey")
	chief.Get("/journeys/view?name=Login&login=b2").Expect(http.StatusOK, "The journey has changed", "Removed : true")
	chief.Get("/journeys/view?name=Login&login=c3").Expect(http.StatusNotFound, "another realm")
	chief.Get("/journeys/view?name=Login&login=d4").Expect(http.StatusNotFound, "No member has a record")
	if text := s.SignIn("/", "helper").Get("?login=a1").Expect(http.StatusOK).Text(); strings.Contains(text, "Show the path") {
		t.Error("support staff get a link that they cannot open")
	}
}

// newChain returns a sequence of decisions, each of which can lead back to an earlier one. Their names start with prefix.
func newChain(prefix string, length int) (chain []node) {
	for i := range length {
		next := map[string]string{"true": fmt.Sprint(prefix, i+1), "false": fmt.Sprint(prefix, i/5*5)}
		chain = append(chain, node{fmt.Sprint(prefix, i), "DataStoreDecisionNode", "", next})
	}
	return chain
}
