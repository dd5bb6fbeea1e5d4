package daemon

import (
	"net/http"
	"slices"
	"testing"

	"sojourn/cmd/internal/config"
	"sojourn/http/client"
	"sojourn/http/clientstatus"
	manage "sojourn/http/manage/clients"
	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

func (m *member) operatorClient(t testing.TB) *client.Client {
	t.Helper()
	c, err := client.New(client.Config{Base: m.base, Operator: client.OperatorToken(m.config.Secret.OperatorToken().Reveal())})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

func TestClientActivityIsMergedOverMembers(t *testing.T) {
	testenv.SkipUnlessSlow(t, "starts three members on real sockets")
	t.Parallel()
	sites := startThreeServers(t, func(c *config.Config) { c.HTTP.PublicURL = "https://login.example.com" })
	c := sites[0].operatorClient(t)
	if _, _, err := manage.Add(t.Context(), c, "/", manage.Registration{ID: "reports", Service: true}); err != nil {
		t.Fatal(err)
	}
	for _, s := range sites {
		s.request(t, http.MethodGet, "/oauth2/authorize?client_id=reports&redirect_uri=https://reports.example.com/", nil)
	}
	reports := func(refusals int, missing ...string) func() bool {
		return func() bool {
			status, coverage, err := manage.GetStatus(t.Context(), c, "/", "reports")
			return err == nil && status.State == clientstatus.Failing && status.Errors[0].Count == refusals && slices.Equal(coverage.MissingMembers, missing)
		}
	}
	eventually(t, "all members report their refusal", reports(3))
	eventually(t, "all members vote", func() bool {
		members, err := c.Members(t.Context())
		return err == nil && !slices.ContainsFunc(members, func(m wire.ClusterMember) bool { return !m.Voter })
	})
	if err := sites[2].stop(); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the stopped member is reported as missing", reports(2, "m3"))
}
