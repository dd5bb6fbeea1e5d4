package admin

import "sojourn/http/api"

// getSetup responds with the state of the setup checklist.
func (c Cluster) getSetup(r *api.Request) error {
	setup, err := c.Setup(r.Context())
	if err != nil {
		return err
	}
	return api.WriteJSON(r, setup)
}
