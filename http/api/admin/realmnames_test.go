package admin_test

import (
	"strings"
	"testing"

	"sojourn/http/api/apitest"
)

// Realm names and aliases are rejected if they are malformed, reserved for an endpoint, or used by another realm.
func TestRealmNames(t *testing.T) {
	const path = "/global-config/realms"
	r := apitest.New(t)
	create := func(name, body string, status int) apitest.Step {
		return apitest.Step{Name: name, Method: "POST", Path: path + "?_action=create", Body: body, Status: status}
	}
	r.RunSteps(t, []apitest.Step{
		{
			Name: "the first", Method: "POST", Path: path + "?_action=create", Body: `{"name":"beta","aliases":["customers","Beta.example.com"]}`,
			Status: 201, Location: "/am/json" + path + "/L2JldGE",
		},
		create("the same in capitals", `{"name":"BETA"}`, 409),
		create("an endpoint", `{"name":"users"}`, 400),
		create("an endpoint in capitals", `{"name":"Authenticate"}`, 400),
		create("an endpoint of AM's", `{"name":"policies"}`, 400),
		create("an endpoint below", `{"name":"sessions","parentPath":"/beta"}`, 400),
		create("an alias of another", `{"name":"Customers"}`, 409),
		create("an alias that another has", `{"name":"gamma","aliases":["beta.example.com."]}`, 409),
		create("an alias that is none", `{"name":"gamma","aliases":["a/b"]}`, 400),
		create("an empty alias", `{"name":"gamma","aliases":[""]}`, 400),
		create("too many aliases", `{"name":"gamma","aliases":["a`+strings.Repeat(`","a`, 70)+`"]}`, 400),
		{
			Name: "another", Method: "POST", Path: path + "?_action=create", Body: `{"name":"gamma","aliases":["partners"]}`,
			Status: 201, Location: "/am/json" + path + "/L2dhbW1h",
		},
		{Name: "takes one later", Method: "PUT", Path: path + "/L2dhbW1h", Body: `{"name":"gamma","aliases":["partners","customers"]}`, Status: 409},
		{Name: "keeps its own", Method: "PUT", Path: path + "/L2dhbW1h", Body: `{"name":"gamma","aliases":["partners","more"]}`, Status: 200},
	})
}
