package admin_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"reflect"
	"strings"
	"testing"

	"sojourn/actors/tree"
	"sojourn/http/api/apitest"
	"sojourn/http/changelog"
	"sojourn/http/client"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

const (
	nameNodeID = "aaaaaaaa-0000-4000-8000-000000000001"
	mailNodeID = "aaaaaaaa-0000-4000-8000-000000000002"
)

// journeyWithMail returns an export whose email node has the given attributes, or is missing if they are empty.
func journeyWithMail(name, attributes string) []byte {
	next, vertex, config := string(tree.Success), "", ""
	if attributes != "" {
		next = mailNodeID
		vertex = fmt.Sprintf(`,%q:{"nodeType":"OneTimePasswordSmtpSenderNode","displayName":"Mail","connections":{"outcome":%q}}`, mailNodeID, tree.Success)
		config = fmt.Sprintf(`,%q:{"fromEmailAddress":"a@example.com",%s}`, mailNodeID, attributes)
	}
	return fmt.Appendf(nil, `{"tree":{"_id":%q,"entryNodeId":%q,"nodes":{%[2]q:{"nodeType":"UsernameCollectorNode","displayName":"Name","connections":{"outcome":%q}}%s}},"nodes":{%[2]q:{}%[5]s}}`,
		name, nameNodeID, next, vertex, config)
}

func mustImport(t *testing.T, c *client.Client, name string, export []byte, o client.JourneyOptions) changelog.Publication {
	t.Helper()
	result, err := c.ImportJourney(t.Context(), "/alpha", name, export, o)
	if err != nil {
		t.Fatal(err)
	}
	return result
}

func TestPreviewJourney(t *testing.T) {
	fixture, ctx := apitest.New(t), t.Context()
	c := fixture.Client(t)
	const stored = `"hostName":"a.example","password":"s3cret"`
	mustImport(t, c, "Other", journeyWithMail("Other", stored), client.JourneyOptions{})
	mustImport(t, c, "Gate", journeyWithMail("Gate", stored), client.JourneyOptions{MustNotExist: true})
	_, err := c.ImportJourney(ctx, "/alpha", "Gate", journeyWithMail("Gate", stored), client.JourneyOptions{MustNotExist: true})
	wantStatus(t, "creating an existing journey", err, http.StatusPreconditionFailed, "")
	_, revision, _ := c.ExportJourney(ctx, "/alpha", "Gate")

	fixture.Service.RealmsDir = "realms"
	for attributes, wanted := range map[string][]string{
		`"hostName":"a.example","password":null`:      {`"version":0`, `"objects":[]`, `"unchanged":true`},
		`"hostName":"a.example","password":"s3cret2"`: {`"version":0`, `{"path":"password","secret":true}`},
		`"hostName":"b.example","password":null`:      {`"version":2`, `"affectedJourneys":["Other"]`, `"after":"b.example"`, `node \"Mail\" loses its secret password`},
	} {
		preview, err := c.PreviewJourney(ctx, "/alpha", "Gate", journeyWithMail("Gate", attributes), client.JourneyOptions{})
		got, _ := json.Marshal(preview)
		for _, want := range wanted {
			if err != nil || !strings.Contains(string(got), want) || strings.Contains(string(got), "s3cret") {
				t.Errorf("%s: got %s, %v; want %s and no secret", attributes, got, err, want)
			}
		}
	}
	if _, after, _ := c.ExportJourney(ctx, "/alpha", "Gate"); after != revision {
		t.Error("a preview has changed the journey")
	}
}

func TestPruneDeletesOnlyUnusedNodes(t *testing.T) {
	fixture := apitest.New(t)
	c := fixture.Client(t)
	const stored = `"hostName":"a.example","password":"s3cret"`
	mustImport(t, c, "Other", journeyWithMail("Other", stored), client.JourneyOptions{})
	for i, step := range []struct {
		journey        string
		prune, deleted bool
	}{{"Gate", true, false}, {"Other", false, false}, {"Other", true, true}} {
		mustImport(t, c, step.journey, journeyWithMail(step.journey, stored), client.JourneyOptions{})
		result := mustImport(t, c, step.journey, journeyWithMail(step.journey, ""), client.JourneyOptions{Prune: step.prune})
		_, err := fixture.Docs.Document(t.Context(), realm.KindNode, "/alpha", mailNodeID)
		if errors.Is(err, realm.ErrNoDocument) != step.deleted || len(result.Warnings) == 1 != step.deleted {
			t.Errorf("step %d: the node's state is %v, with the warnings %q", i, err, result.Warnings)
		}
	}
}

func TestLockoutConcernsOnlyRealmsWithAdministrators(t *testing.T) {
	fixture, ctx := apitest.New(t), t.Context()
	c := fixture.Client(t)
	mustImport(t, c, "Login", journeyWithMail("Login", ""), client.JourneyOptions{})
	if lockout, err := c.PreviewJourneyDeletion(ctx, "/alpha", "Login"); err != nil || lockout.Journeys != nil {
		t.Errorf("without administrators: %+v, %v", lockout, err)
	}
	if _, err := fixture.Users.PutIdentity(ctx, identity.Identity{Realm: "/alpha", Name: "local", Status: identity.Active}.WithAdmin(true), false); err != nil {
		t.Fatal(err)
	}
	want := changelog.Lockout{Journeys: []string{"Login"}, Problems: []string{`journey "Login" would not exist`}, Certain: true, UndoVersion: 1}
	if lockout, err := c.PreviewJourneyDeletion(ctx, "/alpha", "Login"); err != nil || !reflect.DeepEqual(lockout, want) {
		t.Errorf("with an administrator: %+v, %v", lockout, err)
	}
	disabled := strings.Replace(string(journeyWithMail("Login", "")), `"entryNodeId"`, `"enabled":false,"entryNodeId"`, 1)
	_, err := c.ImportJourney(ctx, "/alpha", "Login", []byte(disabled), client.JourneyOptions{KeepAccess: true})
	wantStatus(t, "disabling", err, http.StatusUnprocessableEntity, "would be disabled")
}
