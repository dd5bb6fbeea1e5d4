package admin_test

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"

	"sojourn/actors/script"
	"sojourn/actors/tree"
	"sojourn/cts/session"
	"sojourn/http/api/apitest"
	"sojourn/internal/realm"
)

const (
	alphaTrees = "/realms/root/realms/alpha/realm-config/authentication/authenticationtrees/"
	nodeB      = "2f0c6a52-7c1b-4a58-9d0e-2b6f4a1c9e77"
)

func TestTrees(t *testing.T) {
	shown := func(rev, enabled string) string {
		return `{"_id":"Log in","_rev":"` + rev + `","enabled":` + enabled + `,"entryNodeId":"` + apitest.NodeID + `","innerTreeOnly":false,"mustRun":false,"noSession":false,` +
			`"nodes":{"` + apitest.NodeID + `":{"connections":{"false":"e301438c-0bd0-429c-ab0c-66126501069a","true":"70e691a5-1e33-4ac3-a356-e7b6d60d92e0"},"displayName":"Check","nodeType":"DataStoreDecisionNode","x":440,"y":80}},` +
			`"staticNodes":{},"transactionalOnly":false,"uiConfig":{"categories":"[]"}}`
	}
	const path = alphaTrees + "trees/Log%20in"
	apitest.New(t).RunSteps(t, []apitest.Step{
		{Name: "none", Method: "GET", Path: path, Status: 404, Want: apitest.NotFound},
		{Name: "create by put", Method: "PUT", Path: path, Body: apitest.Tree, Status: 201, Want: shown("1", "true"), ETag: `"1"`, Location: "/am/json" + path},
		{Name: "replace", Method: "PUT", Path: path, Body: strings.Replace(apitest.Tree, "{", `{"enabled":false,"_rev":"1","_id":"other",`, 1), Status: 200, Want: shown("2", "false"), ETag: `"2"`},
		{Name: "read", Method: "GET", Path: path, Status: 200, Want: shown("2", "false"), ETag: `"2"`},
		{Name: "list", Method: "GET", Path: alphaTrees + "trees?_queryFilter=true", Status: 200, Want: `{"result":[` + shown("2", "false") + `],"resultCount":1` + apitest.PageEnd},
		{Name: "list by name", Method: "GET", Path: alphaTrees + "trees?_queryFilter=_id+eq+%22log%20in%22", Status: 200, Want: `{"result":[` + shown("2", "false") + `],"resultCount":1` + apitest.PageEnd},
		{Name: "list of another name", Method: "GET", Path: alphaTrees + "trees?_queryFilter=_id+eq+%22x%22", Status: 200, Want: `{"result":[],"resultCount":0` + apitest.PageEnd},
		{Name: "another realm has none", Method: "GET", Path: "/realm-config/authentication/authenticationtrees/trees?_queryFilter=true", Status: 200, Want: `{"result":[],"resultCount":0` + apitest.PageEnd},
		{Name: "create only", Method: "PUT", Path: path, Body: apitest.Tree, Header: map[string]string{"If-None-Match": "*"}, Status: 412, Want: `{"code":412,"reason":"Precondition Failed","message":"Precondition Failed"}`},
		{Name: "an old revision", Method: "PUT", Path: path, Body: apitest.Tree, Header: map[string]string{"If-Match": `"1"`}, Status: 412},
		{Name: "both preconditions", Method: "PUT", Path: path, Body: apitest.Tree, Header: map[string]string{"If-Match": `"2"`, "If-None-Match": "*"}, Status: 412},
		{Name: "the right revision", Method: "PUT", Path: path, Body: apitest.Tree, Header: map[string]string{"If-Match": `"2"`}, Status: 200, Want: shown("3", "true")},
		{Name: "create by action", Method: "POST", Path: alphaTrees + "trees?_action=create", Body: strings.Replace(apitest.Tree, "{", `{"_id":"b",`, 1), Status: 201, Location: "/am/json" + alphaTrees + "trees/b"},
		{Name: "create again", Method: "POST", Path: alphaTrees + "trees?_action=create", Body: strings.Replace(apitest.Tree, "{", `{"_id":"b",`, 1), Status: 409, Want: `{"code":409,"reason":"Conflict","message":"Unable to save config: Service already exists"}`},
		{Name: "an unknown attribute", Method: "PUT", Path: path, Body: strings.Replace(apitest.Tree, "{", `{"foo":1,`, 1), Status: 400, Want: `{"code":400,"reason":"Bad Request","message":"Invalid attribute specified.","detail":{"validAttributes":["description","enabled","entryNodeId","identityResource","innerTreeOnly","maximumIdleTime","maximumSessionTime","mustRun","noSession","nodes","staticNodes","transactionalOnly","treeTimeout","uiConfig"]}}`},
		{Name: "no entry", Method: "PUT", Path: path, Body: `{"nodes":{}}`, Status: 400, Want: `{"code":400,"reason":"Bad Request","message":"Node with ID entryNodeId must exist in the tree."}`},
		{Name: "nodes that are none", Method: "PUT", Path: path, Body: `{"nodes":[]}`, Status: 400, Want: apitest.InvalidAttributeBody("nodes", "")},
		{Name: "no JSON", Method: "PUT", Path: path, Body: `{`, Status: 400},
		{Name: "an escaped slash", Method: "GET", Path: alphaTrees + "trees/a%2Fb", Status: 404, Want: apitest.NotFound},
		{Name: "delete", Method: "DELETE", Path: path, Status: 200, Want: shown("3", "true")},
		{Name: "delete again", Method: "DELETE", Path: path, Status: 404, Want: apitest.NotFound},
		{Name: "a verb that there is not", Method: "PATCH", Path: path, Status: 405, Want: `{"code":405,"reason":"Method Not Allowed","message":"Method Not Allowed"}`},
		{Name: "an unknown action", Method: "POST", Path: alphaTrees + "trees?_action=x", Status: 501},
		{Name: "an unknown place", Method: "GET", Path: alphaTrees + "leaves", Status: 404, Want: `{"code":404,"reason":"Not Found","message":"Resource 'authentication/authenticationtrees/leaves' not found"}`},
	})
}

func TestNodes(t *testing.T) {
	const (
		path = alphaTrees + "nodes/DataStoreDecisionNode/" + apitest.NodeID
		page = alphaTrees + "nodes/PageNode/" + nodeB
		kind = `"_type":{"_id":"DataStoreDecisionNode","collection":true,"name":"Data Store Decision"}`
		ends = `"_outcomes":[{"displayName":"True","id":"true"},{"displayName":"False","id":"false"}]`
		one  = `{"_id":"` + apitest.NodeID + `","_rev":"1",` + ends + `,` + kind + `}`
	)
	apitest.New(t).RunSteps(t, []apitest.Step{
		{Name: "none", Method: "GET", Path: path, Status: 404, Want: apitest.NotFound},
		{Name: "none of an unknown type", Method: "GET", Path: alphaTrees + "nodes/type1/node1", Status: 404, Want: `{"code":404,"reason":"Not Found","message":"Resource 'type1/node1' not found"}`},
		{Name: "an unknown type", Method: "PUT", Path: alphaTrees + "nodes/type1/" + apitest.NodeID, Body: "{}", Status: 404, Want: `{"code":404,"reason":"Not Found","message":"Resource 'type1/` + apitest.NodeID + `' not found"}`},
		{Name: "create by put", Method: "PUT", Path: path, Body: `{"_id":"x","_rev":"7","_type":{"_id":"y"},"_outcomes":[]}`, Status: 201, Want: one, ETag: `"1"`, Location: "/am/json" + path},
		{Name: "read", Method: "GET", Path: path, Status: 200, Want: one},
		{Name: "read by version", Method: "GET", Path: alphaTrees + "nodes/DataStoreDecisionNode/1.0/" + apitest.NodeID, Status: 200, Want: one},
		{Name: "read as another type", Method: "GET", Path: alphaTrees + "nodes/PageNode/" + apitest.NodeID, Status: 404, Want: apitest.NotFound},
		{
			Name: "a page tells its last child's outcomes", Method: "PUT", Path: page, Body: `{"nodes":[{"_id":"` + apitest.NodeID + `","nodeType":"DataStoreDecisionNode","displayName":"d"}],"pageHeader":{},"pageDescription":{}}`, Status: 201, Location: "/am/json" + page,
			Want: `{"_id":"` + nodeB + `","_rev":"2",` + ends + `,"_type":{"_id":"PageNode","collection":true,"name":"Page Node"},"nodes":[{"_id":"` + apitest.NodeID + `","nodeType":"DataStoreDecisionNode","displayName":"d"}],"pageDescription":{},"pageHeader":{}}`,
		},
		{Name: "list of a type", Method: "GET", Path: alphaTrees + "nodes/DataStoreDecisionNode?_queryFilter=true", Status: 200, Want: `{"result":[` + one + `],"resultCount":1` + apitest.PageEnd},
		{Name: "create again", Method: "POST", Path: alphaTrees + "nodes/DataStoreDecisionNode?_action=create", Body: `{"_id":"` + apitest.NodeID + `"}`, Status: 409, Want: `{"code":409,"reason":"Conflict","message":"Unable to save config: Service already exists"}`},
		{Name: "an id that is none", Method: "PUT", Path: alphaTrees + "nodes/DataStoreDecisionNode/x", Body: "{}", Status: 400},
		{Name: "a value that is none", Method: "PUT", Path: alphaTrees + "nodes/RetryLimitDecisionNode/" + apitest.NodeID, Body: `{"retryLimit":"many"}`, Status: 400},
		{Name: "outcomes", Method: "POST", Path: alphaTrees + "nodes/DataStoreDecisionNode?_action=listOutcomes", Body: "{}", Status: 200, Want: `[{"displayName":"True","id":"true"},{"displayName":"False","id":"false"}]`},
		{Name: "type", Method: "POST", Path: alphaTrees + "nodes/DataStoreDecisionNode?_action=getType", Status: 200, Want: `{"_id":"DataStoreDecisionNode","name":"Data Store Decision","collection":true,"tags":[],"metadata":{"tags":[]},"help":"Verifies the collected username and password against the realm's user store. ` +
			"The user can enter an email address instead of the username, unless an earlier node or script has already used the entered text. A locked account gives the outcome `false`. To handle locked accounts and expired passwords separately, use Identity Store Decision.\"}"},
		{Name: "versions", Method: "POST", Path: alphaTrees + "nodes/DataStoreDecisionNode?_action=versionInfo", Status: 200, Want: `[{"version":"1.0","changelog":""}]`},
		{Name: "schema", Method: "POST", Path: alphaTrees + "nodes/DataStoreDecisionNode/1.0?_action=schema", Status: 200, Want: `{"type":"object","properties":{}}`},
		{Name: "delete", Method: "DELETE", Path: path, Status: 200, Want: one},
		{Name: "delete again", Method: "DELETE", Path: path, Status: 404, Want: apitest.NotFound},
	})
}

// Every node type has a schema and a template. The schema describes each property, including all those in the
// template.
func TestNodeTypes(t *testing.T) {
	r := apitest.New(t)
	header := apitest.Bearer(apitest.OperatorToken)
	var all struct {
		Result []struct {
			ID string `json:"_id"`
		} `json:"result"`
	}
	w := r.Do(apitest.Request{Path: alphaTrees + "nodes?_action=getAllTypes", Header: header})
	if err := json.Unmarshal(w.Body.Bytes(), &all); err != nil || len(all.Result) < 20 {
		t.Fatalf("%v: %d types: %s", err, len(all.Result), w.Body)
	}
	for _, kind := range all.Result {
		t.Run(kind.ID, func(t *testing.T) {
			r.T = t
			var schema struct {
				Properties map[string]struct {
					Type        string `json:"type"`
					Order       int    `json:"propertyOrder"`
					Description string `json:"description"`
				} `json:"properties"`
			}
			w := r.Do(apitest.Request{Path: alphaTrees + "nodes/" + kind.ID + "?_action=schema", Header: header})
			if err := json.Unmarshal(w.Body.Bytes(), &schema); err != nil || w.Code != 200 {
				t.Fatalf("schema: %d %s", w.Code, w.Body)
			}
			for name, p := range schema.Properties {
				if p.Description == "" {
					t.Errorf("%s has no description in the schema", name)
				}
			}
			var template map[string]any
			w = r.Do(apitest.Request{Path: alphaTrees + "nodes/" + kind.ID + "?_action=template", Header: header})
			if err := json.Unmarshal(w.Body.Bytes(), &template); err != nil || w.Code != 200 {
				t.Fatalf("template: %d %s", w.Code, w.Body)
			}
			for name := range template {
				if schema.Properties[name].Type == "" || schema.Properties[name].Order == 0 {
					t.Errorf("%s is in the template and not in the schema", name)
				}
			}
		})
	}
}

func TestScripts(t *testing.T) {
	const (
		path  = "/realms/root/realms/alpha/scripts/" + apitest.NodeID
		body  = `{"_id":"x","name":"N","language":"JAVASCRIPT","context":"AUTHENTICATION_TREE_DECISION_NODE","script":"b3V0Y29tZQ==","createdBy":"me"}`
		shown = `{"_id":"` + apitest.NodeID + `","_rev":"1","context":"AUTHENTICATION_TREE_DECISION_NODE","createdBy":"operator","creationDate":1772366400000,"language":"JAVASCRIPT",` +
			`"lastModifiedBy":"operator","lastModifiedDate":1772366400000,"name":"N","script":"b3V0Y29tZQ=="}`
	)
	apitest.New(t).RunSteps(t, []apitest.Step{
		{Name: "none", Method: "GET", Path: path, Status: 404, Want: apitest.NotFound},
		{Name: "no text", Method: "PUT", Path: path, Body: `{"name":"N"}`, Status: 400, Want: apitest.InvalidAttributeBody("script", "")},
		{Name: "create", Method: "PUT", Path: path, Body: body, Status: 201, Want: shown, Location: "/am/json" + path},
		{Name: "by name", Method: "GET", Path: "/realms/root/realms/alpha/scripts?_queryFilter=name+eq+%22N%22", Status: 200, Want: `{"result":[` + shown + `],"resultCount":1` + apitest.PageEnd},
		{Name: "by another name", Method: "GET", Path: "/realms/root/realms/alpha/scripts?_queryFilter=name+eq+%22M%22", Status: 200, Want: `{"result":[],"resultCount":0` + apitest.PageEnd},
		{Name: "the name again", Method: "PUT", Path: "/realms/root/realms/alpha/scripts/" + nodeB, Body: body, Status: 409},
		{Name: "a node that uses it", Method: "PUT", Path: alphaTrees + "nodes/MessageNode/" + nodeB, Body: `{"script":"` + apitest.NodeID + `"}`, Status: 201, Location: "/am/json" + alphaTrees + "nodes/MessageNode/" + nodeB},
		{Name: "in use", Method: "DELETE", Path: path, Status: 409},
		{Name: "the node goes", Method: "DELETE", Path: alphaTrees + "nodes/MessageNode/" + nodeB, Status: 200},
		{Name: "delete", Method: "DELETE", Path: path, Status: 200, Want: `{"_id":"` + apitest.NodeID + `"}`},
		{
			Name: "one that every AM has", Method: "GET", Path: "/realms/root/realms/alpha/scripts/01e1a3c0-038b-4c16-956a-6c9d89328cff", Status: 200,
			Want: `{"_id":"01e1a3c0-038b-4c16-956a-6c9d89328cff","_rev":"0","context":"AUTHENTICATION_TREE_DECISION_NODE","default":true,"description":"",` +
				`"evaluatorVersion":"1.0","language":"JAVASCRIPT","name":"Authentication Tree Decision Node Script","script":"b3V0Y29tZSA9ICJ0cnVlIjs="}`,
		},
	})
}

// As in PingAM, a script with errors is stored anyway. Validation and journey imports report the errors.
func TestScriptWithErrorsIsStoredAndReported(t *testing.T) {
	const (
		path    = "/realms/root/realms/alpha/scripts"
		journey = "/realms/root/realms/alpha/realm-config/sojourn/journeys/T"
		sent    = `{"tree":{"_id":"T","entryNodeId":"` + apitest.NodeID + `","nodes":{"` + apitest.NodeID + `":{"nodeType":"ScriptedDecisionNode","connections":{"true":"70e691a5-1e33-4ac3-a356-e7b6d60d92e0"}}}},` +
			`"nodes":{"` + apitest.NodeID + `":{"_type":{"_id":"ScriptedDecisionNode"},"outcomes":["true"],"script":"` + nodeB + `"}},"scripts":{"` + nodeB + `":{"name":"N","script":["%s"]}}}`
	)
	var judged []string
	r := apitest.New(t, func(c *apitest.Config) {
		c.Admin.CheckScript = func(_ context.Context, s tree.Script, beside []tree.Script) ([]*script.Error, error) {
			judged = append(judged, s.Text)
			switch {
			case s.Text == "wrong":
				return []*script.Error{{Script: s.Name, Line: 2, Column: 7, Text: "no"}}, nil
			case s.Text == "loads" && len(beside) > 0:
				return []*script.Error{{Script: beside[0].Name, Line: 3, Text: "no"}}, nil
			}
			return nil, nil
		}
		c.Admin.CheckDraft = c.Admin.CheckScript
	})
	r.RunSteps(t, []apitest.Step{
		{Name: "right", Method: "POST", Path: path + "?_action=validate", Body: `{"script":"b3V0Y29tZQ==","language":"JAVASCRIPT"}`, Status: 200, Want: `{"success":true}`},
		{Name: "wrong", Method: "POST", Path: path + "?_action=validate", Body: `{"script":["wrong"]}`, Status: 200, Want: `{"success":false,"errors":[{"line":2,"column":7,"message":"no"}]}`},
		{Name: "nothing", Method: "POST", Path: path + "?_action=validate", Body: `{}`, Status: 400, Want: apitest.InvalidAttributeBody("script", "")},
		{Name: "no JSON", Method: "POST", Path: path + "?_action=validate", Body: `{`, Status: 400},
		{Name: "stored all the same", Method: "PUT", Path: path + "/" + nodeB, Body: `{"name":"N","script":["wrong"]}`, Status: 201, Location: "/am/json" + path + "/" + nodeB},
		{Name: "through another", Method: "POST", Path: path + "?_action=validate", Body: `{"script":["loads"]}`, Status: 200, Want: `{"success":false,"errors":[{"line":1,"column":1,"message":"script \"N\", line 3: no"}]}`},
		{Name: "Latin-1", Method: "POST", Path: path + "?_action=validate", Body: `{"script":"6w=="}`, Status: 200, Want: `{"success":true}`},
		{Name: "a journey", Method: "PUT", Path: journey, Body: strings.Replace(sent, "%s", "wrong", 1), Status: 201, Want: `{"_id":"T","version":1,"warnings":["script \"N\", line 2: no"]}`},
		{Name: "a journey, mended", Method: "PUT", Path: journey, Body: strings.Replace(sent, "%s", "right", 1), Status: 200, Want: `{"_id":"T","version":2}`},
	})
	if !slices.Contains(judged, "\ufffd") {
		t.Errorf("invalid UTF-8 was not replaced with U+FFFD as in PingAM: the checked scripts are %q", judged)
	}
}

func TestSettings(t *testing.T) {
	const path = "/realms/root/realms/alpha/realm-config/"
	r := apitest.New(t)
	r.RunSteps(t, []apitest.Step{
		{Name: "session, default", Method: "GET", Path: path + "services/session", Status: 200},
		{Name: "session", Method: "PUT", Path: path + "services/session", Body: `{"_id":"","dynamic":{"maxIdleTime":7},"_type":{}}`, Status: 200, ETag: `"1"`},
		{Name: "session, nonsense", Method: "PUT", Path: path + "services/session", Body: `{"dynamic":{"maxIdleTime":"long"}}`, Status: 400},
		{Name: "session, old revision", Method: "PUT", Path: path + "services/session", Body: `{}`, Header: map[string]string{"If-Match": "0"}, Status: 412},
		{
			Name: "sojourn, even replicas", Method: "PUT", Path: path + "services/sojourn", Body: `{"journeys":{"replicas":4}}`, Status: 400,
			Want: apitest.InvalidAttributeBody("journeys.replicas", "4 is not one of 1, 3, 5"),
		},
		{Name: "sojourn", Method: "PUT", Path: path + "services/sojourn", Body: `{"journeys":{"replicas":5}}`, Status: 200},
		{Name: "authentication", Method: "PUT", Path: path + "authentication", Body: `{"core":{"orgConfig":"Mine"}}`, Status: 200},
		{Name: "no JSON", Method: "PUT", Path: path + "authentication", Body: `{`, Status: 400},
	})
	for path, want := range map[string]string{
		path + "services/session": `"maxIdleTime":7`,
		path + "authentication":   `"orgConfig":"Mine"`,
	} {
		w := r.Do(apitest.Request{Method: "GET", Path: path, Header: apitest.Bearer(apitest.OperatorToken)})
		if !strings.Contains(w.Body.String(), want) || !strings.Contains(w.Body.String(), `"_type":{`) {
			t.Errorf("%s: %s", path, w.Body)
		}
	}
	if d := r.Docs.All[apitest.DocumentKey{Kind: realm.KindSettings, Realm: "/alpha", ID: "session"}]; string(d.Body) != `{"dynamic":{"maxIdleTime":7}}` {
		t.Errorf("stored: %s", d.Body)
	}
	r.T = t
	// The frodo tool lists services by _id, and requests the descendants of each.
	r.Expect("services", apitest.Request{Path: path + "services?_action=nextdescendents", Header: apitest.Bearer(apitest.OperatorToken)}, 200,
		`{"result":[{"_id":"session","_rev":"1","_type":{"_id":"session","name":"Session","collection":false},`+
			`"dynamic":{"maxCachingTime":3,"maxIdleTime":7,"maxSessionTime":120,"quotaLimit":5}},`+
			`{"_id":"amSessionPropertyWhitelist","_rev":"#","_type":{"_id":"amSessionPropertyWhitelist","name":"Session Property Whitelist Service","collection":false},`+
			`"sessionPropertyWhitelist":["AMCtxId"],"whitelistedQueryProperties":[]},`+
			`{"_id":"validation","_rev":"#","_type":{"_id":"validation","name":"Validation Service","collection":false},"validGotoDestinations":[]},`+
			`{"_id":"sojourn","_rev":"2","_type":{"_id":"sojourn","name":"Sojourn","collection":false},"account":{"attributes":["cn","displayName","givenName","preferredLanguage","sn","telephoneNumber"],"deletion":false,"freshLogin":15,"notifications":true,"strongestLogin":true,"uniqueEmail":false},"administrators":{"freshLogin":0,"journey":"","level":0,"providerSession":false},"consents":{"texts":{}},"forwardAuth":{"headers":[]},"journeys":{"allowedForLogin":[],"replicas":5,"resumeElsewhere":true},"mfa":{"groups":[],"mode":"builtIn","requirePasskey":false,"role":"none"},`+
			`"pages":{"accent":"","forgottenPasswordUrl":"","links":[],"logo":"","name":"","registrationUrl":"","stylesheet":"","texts":{}},`+
			`"passwords":{"keepSessions":false,"minimumLength":8,"refuseCommon":true,"restrictFirst":false},"questions":{"asked":1,"minimum":2,"texts":{"1":{"en":"What's your favorite color?","en_GB":"What is your favourite colour?","fr":"Quelle est votre couleur préférée?"},"2":{"en":"Who was your first employer?"}}},`+
			`"roles":{"administrators":[],"readers":[],"support":[]},`+
			`"signIn":{"authenticatorApp":"journeys","emailedCode":"journeys","passkey":"journeys","password":"journeys","passwordReset":"journeys","providers":"journeys","registration":"journeys"},`+
			`"terms":{"date":"","texts":{},"version":""}}]}`)
	r.Expect("below a service", apitest.Request{Path: path + "services/session?_action=nextdescendents", Header: apitest.Bearer(apitest.OperatorToken)}, 200, `{"result":[]}`)
	r.Expect("below none", apitest.Request{Path: path + "services/email?_action=nextdescendents", Header: apitest.Bearer(apitest.OperatorToken)}, 404,
		`{"code":404,"reason":"Not Found","message":"Resource 'services/email' not found"}`)
}

func TestRealms(t *testing.T) {
	const (
		path  = "/global-config/realms"
		root  = `{"_id":"Lw","_rev":"#","active":true,"aliases":[],"name":"/","parentPath":null}`
		beta  = `{"_id":"L2JldGE","_rev":"1","active":true,"aliases":[],"name":"beta","parentPath":"/"}`
		below = `{"_id":"L2JldGEvYw","_rev":"2","active":true,"aliases":["x"],"name":"c","parentPath":"/beta"}`
	)
	r := apitest.New(t)
	steps := []apitest.Step{
		{Name: "create", Method: "POST", Path: path + "?_action=create", Body: `{"name":"beta","active":true,"parentPath":"/","aliases":[]}`, Status: 201, Want: beta, Location: "/am/json" + path + "/L2JldGE"},
		{Name: "create below", Method: "POST", Path: path + "?_action=create", Body: `{"name":"c","parentPath":"/beta","aliases":["x"]}`, Status: 201, Want: below, Location: "/am/json" + path + "/L2JldGEvYw"},
		{Name: "create again", Method: "POST", Path: path + "?_action=create", Body: `{"name":"beta","parentPath":"/"}`, Status: 409},
		{Name: "below nothing", Method: "POST", Path: path + "?_action=create", Body: `{"name":"x","parentPath":"/none"}`, Status: 400},
		{Name: "a slash in its name", Method: "POST", Path: path + "?_action=create", Body: `{"name":"a/b","parentPath":"/"}`, Status: 400},
		{Name: "inactive", Method: "POST", Path: path + "?_action=create", Body: `{"name":"d","active":false}`, Status: 400},
		{Name: "read", Method: "GET", Path: path + "/L2JldGE", Status: 200, Want: beta},
		{Name: "an id that is none", Method: "GET", Path: path + "/*", Status: 404, Want: apitest.NotFound},
		{Name: "not empty", Method: "DELETE", Path: path + "/L2JldGE", Status: 409},
		{Name: "the top level", Method: "DELETE", Path: path + "/Lw", Status: 403},
		{Name: "delete below", Method: "DELETE", Path: path + "/L2JldGEvYw", Status: 200, Want: below},
	}
	r.RunSteps(t, steps)
	w := r.Do(apitest.Request{Method: "GET", Path: path + "/?_queryFilter=true", Header: apitest.Bearer(apitest.OperatorToken)})
	if !strings.HasPrefix(w.Body.String(), `{"result":[{"_id":"Lw",`) || !strings.HasSuffix(w.Body.String(), `,`+beta+`],"resultCount":2`+apitest.PageEnd) {
		t.Errorf("list: %s", w.Body)
	}
}

// Deleting a realm deletes its documents, users and sessions, so a new realm with the same name starts empty.
func TestDeletingRealmDeletesItsContent(t *testing.T) {
	r := apitest.New(t, func(c *apitest.Config) {
		root, beta := realm.DefaultSettings(), realm.DefaultSettings()
		c.API.Realms = apitest.Realms{"/": &root, "/beta": &beta}
	})
	token, _ := r.Login("/beta", "u")
	foreign, _ := r.Login("/beta", "of a directory")
	r.RunSteps(t, []apitest.Step{
		{Name: "realm", Method: "POST", Path: "/global-config/realms?_action=create", Body: `{"name":"beta"}`, Status: 201, Location: "/am/json/global-config/realms/L2JldGE"},
		{Name: "user", Method: "POST", Path: "/realms/root/realms/beta/users?_action=create", Body: `{"username":"u","userpassword":"Ch4ng31t"}`, Status: 201, Location: "/am/json/realms/root/realms/beta/users/u"},
		{
			Name: "tree", Method: "PUT", Path: "/realms/root/realms/beta/realm-config/authentication/authenticationtrees/trees/t", Body: apitest.Tree, Status: 201,
			Location: "/am/json/realms/root/realms/beta/realm-config/authentication/authenticationtrees/trees/t",
		},
		{Name: "delete", Method: "DELETE", Path: "/global-config/realms/L2JldGE", Status: 200},
	})
	maps.DeleteFunc(r.Docs.All, func(key apitest.DocumentKey, _ realm.Document) bool { return isHistory(key) && key.Realm == realm.Root })
	if len(r.Docs.All) != 0 || len(r.Users.All["/beta"]) != 0 {
		t.Errorf("documents or users remain after the realm was deleted: %v, %v", r.Docs.All, r.Users.All)
	}
	r.T = t
	for _, token := range []session.TokenID{token, foreign} {
		r.Expect("its session", apitest.Request{Path: "/sessions?_action=validate", Cookie: token}, 200, `{"valid":false}`)
	}
}
