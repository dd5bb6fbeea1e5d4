package daemon

import (
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"sojourn/actors/nodes"
	"sojourn/actors/tree"
	manage "sojourn/http/manage/clients"
	configuration "sojourn/http/service/config"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

func chainPartID(journey, part int) string {
	return fmt.Sprintf("%08x-0000-4000-8000-%012x", journey, part)
}

// chainScript and chainNode return the script and the first node of a chainJourney.
func chainScript(journey, edit int) string {
	return fmt.Sprintf(`{"name":"Script %d","language":"JAVASCRIPT","script":["outcome = 'outcome'; // %d"]}`, journey, edit)
}

func chainNode(journey, edit int) string {
	return fmt.Sprintf(`{"_type":{"_id":"ScriptedDecisionNode"},"script":%q,"outcomes":["outcome"],"inputs":["%d"]}`, chainPartID(journey, 0), edit)
}

// chainJourney returns the export of the journey "J<journey>", which has 20 nodes and a script of its own.
func chainJourney(journey, edit int) string {
	const length = 20
	var vertices, configs []string
	for i := 1; i <= length; i++ {
		nodeType := "UsernameCollectorNode"
		config := `{"_type":{"_id":"UsernameCollectorNode"}}`
		next := chainPartID(journey, i+1)
		switch i {
		case 1:
			nodeType = "ScriptedDecisionNode"
			config = chainNode(journey, edit)
		case length:
			next = string(tree.Success)
		}
		vertices = append(vertices, fmt.Sprintf(`%q:{"nodeType":%q,"connections":{"outcome":%q}}`, chainPartID(journey, i), nodeType, next))
		configs = append(configs, fmt.Sprintf(`%q:%s`, chainPartID(journey, i), config))
	}
	return fmt.Sprintf(`{"trees":{"J%d":{"tree":{"entryNodeId":%q,"nodes":{%s}},"nodes":{%s},"scripts":{%q:%s}}}}`,
		journey, chainPartID(journey, 1), strings.Join(vertices, ","), strings.Join(configs, ","), chainPartID(journey, 0), chainScript(journey, edit))
}

// startWithJourneys starts a member with the given number of chain journeys, each of which has two versions.
func startWithJourneys(b *testing.B, count int) *member {
	b.Helper()
	cfg := testConfig(b, nil)
	cfg.Log = slog.New(slog.DiscardHandler)
	m := start(b, cfg, nil)
	service := m.changes.newService(filesOrigin, "")
	types := nodes.Builtin()
	var writes []realm.DocumentWrite
	for i := range 2 * count {
		j, err := tree.DecodeJourney([]byte(chainJourney(i%count, -1-i)))
		if err != nil {
			b.Fatal(err)
		}
		documents, err := j.Documents(realm.Root, types)
		if err != nil {
			b.Fatal(err)
		}
		for _, d := range documents {
			writes = append(writes, realm.DocumentWrite{Document: d})
		}
		if (i+1)%min(count, 100) == 0 {
			if _, err := service.Apply(b.Context(), service.History.Log, func(tx *configuration.Tx) error { return tx.Restore(b.Context(), writes...) }); err != nil {
				b.Fatal(err)
			}
			writes = nil
		}
	}
	return m
}

// BenchmarkJourneyWrites compares the CPU time of a write in a realm with 10 journeys and in one with 1,000, whose
// versions fill the realm's size limit. It alternates between the two, so that other load affects both alike.
func BenchmarkJourneyWrites(b *testing.B) {
	const journeys = "/json/realm-config/sojourn/journeys/"
	members := []*member{startWithJourneys(b, 10), startWithJourneys(b, 1000)}
	edit := 0
	for _, name := range []string{"node", "script", "journey", "deletion"} {
		b.Run(name, func(b *testing.B) {
			var spent [2]time.Duration
			for b.Loop() {
				edit++
				j := edit % 10
				for i, m := range members {
					send := func(method, path, body string) {
						began := usedCPU(b)
						if status, text := m.request(b, method, path, strings.NewReader(body), m.operatorHeader()...); status >= http.StatusMultipleChoices {
							b.Fatalf("%s %s: %d %s", method, path, status, text)
						}
						if name != "deletion" || method == http.MethodDelete {
							spent[i] += usedCPU(b) - began
						}
					}
					switch name {
					case "node":
						send(http.MethodPut, "/json/realm-config/authentication/authenticationtrees/nodes/ScriptedDecisionNode/"+chainPartID(j, 1), chainNode(j, edit))
					case "script":
						send(http.MethodPut, "/json/scripts/"+chainPartID(j, 0), chainScript(j, edit))
					case "deletion":
						send(http.MethodDelete, fmt.Sprint(journeys, "J", j), "")
						fallthrough
					default:
						send(http.MethodPut, fmt.Sprint(journeys, "J", j), chainJourney(j, edit))
					}
				}
			}
			b.ReportMetric(spent[0].Seconds()*1000/float64(b.N), "cpu-ms/10")
			b.ReportMetric(spent[1].Seconds()*1000/float64(b.N), "cpu-ms/1000")
			b.ReportMetric(float64(spent[1])/float64(spent[0]), "ratio")
		})
	}
}

// BenchmarkClientsAtScale measures two things in a realm with 5,000 OAuth clients: the CPU time that the server and
// the command spend on "sojourn clients list", and the time to the first token after a start.
func BenchmarkClientsAtScale(b *testing.B) {
	const total = 5000
	const secret = "a-secret-that-is-long-enough-for-a-client"
	cfg := testConfig(b, nil)
	cfg.Log = slog.New(slog.DiscardHandler)
	m := start(b, cfg, nil)
	_, err := manage.EnsureOpenIDProvider(b.Context(), m.operatorClient(b), "/", true)
	if err != nil {
		b.Fatal(err)
	}
	writes := make([]realm.DocumentWrite, total)
	for i := range writes {
		w := &writes[i]
		w.Document = realm.Document{Kind: realm.KindClient, Realm: realm.Root, ID: fmt.Sprint("app", i)}
		body := fmt.Appendf(nil, `{"coreOAuth2ClientConfig":{"userpassword":%q,"clientType":"Confidential","status":"Active","clientName":["Application %d"],
			"redirectionUris":["https://app%[2]d.example.com/"],"scopes":["openid","profile","email","groups","offline_access"],"defaultScopes":["email"]},
			"advancedOAuth2ClientConfig":{"grantTypes":["authorization_code","refresh_token","client_credentials"],"isConsentImplied":true,
			"tokenEndpointAuthMethod":"client_secret_basic"},"coreOpenIDClientConfig":{"postLogoutRedirectUri":["https://app%[2]d.example.com/"]}}`, secret, i)
		if w.Body, err = settings.PrepareClientForStorage(w.ID, body, settings.ClientWrite{NewID: uuid.New(), Now: time.Now()}); err != nil {
			b.Fatal(err)
		}
	}
	if _, err := m.store.WriteDocuments(b.Context(), writes); err != nil {
		b.Fatal(err)
	}
	b.Run("list", func(b *testing.B) {
		c := m.operatorClient(b)
		began := usedCPU(b)
		for b.Loop() {
			if all, err := manage.List(b.Context(), c, "/"); err != nil || len(all) < total {
				b.Fatalf("%d clients, %v", len(all), err)
			}
		}
		b.ReportMetric((usedCPU(b)-began).Seconds()*1000/float64(b.N), "cpu-ms/op")
	})
	if err := m.stop(); err != nil {
		b.Fatal(err)
	}
	b.Run("first-token", func(b *testing.B) {
		var waited, spent time.Duration
		for b.Loop() {
			m := start(b, cfg, nil)
			began := time.Now()
			beganCPU := usedCPU(b)
			form := strings.NewReader("grant_type=client_credentials&client_id=app7&client_secret=" + secret)
			status, text := m.request(b, http.MethodPost, "/oauth2/access_token", form, "Content-Type", "application/x-www-form-urlencoded")
			waited += time.Since(began)
			spent += usedCPU(b) - beganCPU
			if err := m.stop(); err != nil || status != http.StatusOK {
				b.Fatalf("%d %s, %v", status, text, err)
			}
		}
		b.ReportMetric(waited.Seconds()*1000/float64(b.N), "ms/token")
		b.ReportMetric(spent.Seconds()*1000/float64(b.N), "cpu-ms/token")
	})
}
