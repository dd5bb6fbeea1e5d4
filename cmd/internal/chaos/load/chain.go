package load

import (
	"context"
	"fmt"
	"net/http"

	"sojourn/http/client"
	"sojourn/http/wire"
)

// chainJourney names the test chain. It asks twice for the name and password, and then reuses the first password. It
// succeeds only if the login's state still has the first page's user and password.
const chainJourney = "chaos-chain"

// createChain stores the test chain and adds it to the test journeys, unless a member is too old for chains.
func (l *Load) createChain(ctx context.Context, c *client.Client) error {
	const chain = `{"authChainConfiguration":[
		{"module":"chaos","criteria":"REQUISITE"},
		{"module":"chaos","criteria":"REQUIRED","options":{"iplanet-am-auth-store-shared-state-enabled":"false"}},
		{"module":"chaos","criteria":"REQUIRED","options":{"iplanet-am-auth-shared-state-enabled":"true"}}]}`
	err := c.PutAuthModule(ctx, l.cfg.Realm, "datastore", "chaos", []byte("{}"))
	if client.IsStatus(err, http.StatusNotFound) || client.IsStatus(err, http.StatusConflict) {
		return nil
	}
	if err == nil {
		err = c.PutAuthChain(ctx, l.cfg.Realm, chainJourney, []byte(chain))
	}
	if err != nil {
		return fmt.Errorf("chaos: store the test chain: %w", err)
	}
	l.journeys = append(l.journeys, testJourney{tree: chainJourney, totalSteps: 2})
	return nil
}

// translateChainPage makes a page of the test chain look like that of the other test journeys, which name their last
// page and echo the previous answer, sent.
func translateChainPage(page *wire.Step, sent *answers) {
	if page == nil || page.Stage != "DataStore1" || len(page.Callbacks) == 0 || len(page.Callbacks[0].Input) == 0 {
		return
	}
	page.Stage = map[string]string{"Sign in": "more", "Sign in (2)": "last"}[page.Header]
	if sent != nil {
		page.Callbacks[0].Input[0].Value = sent.name
	}
}
