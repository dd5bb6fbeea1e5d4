package admin_test

import (
	"net/http"
	"strings"
	"testing"

	"sojourn/http/api/apitest"
)

func TestEmailTemplates(t *testing.T) {
	r := apitest.New(t)
	ask := func(method, name, body string) apitest.Request {
		return apitest.Request{Method: method, Path: "/realms/root/realms/alpha/realm-config/emailTemplates" + name, Body: body, Header: apitest.Bearer(apitest.OperatorToken)}
	}
	const body = `{"_id":"emailTemplate/welcome","subject":{"en":"Hi {{object.givenName}}"},"message":{"en":"<p>x</p>"},"styles":"a{}"}`
	const shown = `{"_id":"welcome","_rev":"1","_type":{"_id":"emailTemplates","name":"Email Templates","collection":true},` +
		`"message":{"en":"<p>x</p>"},"styles":"a{}","subject":{"en":"Hi {{object.givenName}}"}}`
	r.Expect("none yet", ask(http.MethodGet, "/welcome", ""), 404, apitest.NotFound)
	r.Expect("make", ask(http.MethodPut, "/welcome", body), 201, shown)
	r.Expect("read", ask(http.MethodGet, "/welcome", ""), 200, shown)
	r.Expect("list", ask(http.MethodGet, "?_queryFilter=true", ""), 200,
		`{"result":[`+shown+`],"resultCount":1,"pagedResultsCookie":null,"totalPagedResultsPolicy":"NONE","totalPagedResults":-1,"remainingPagedResults":-1}`)
	r.Expect("write again what was read", ask(http.MethodPut, "/welcome", shown), 200, strings.Replace(shown, `"1"`, `"2"`, 1))
	r.Expect("what no mail can be made of", ask(http.MethodPut, "/x", `{"subject":{"en":"x"},"message":{"en":"{{#if a}}"}}`), 400,
		apitest.InvalidAttributeBody("message.en", "{{#if}} is not closed"))
	r.Expect("a sender with a header", ask(http.MethodPut, "/x", `{"from":"a@b.example\nBcc: c@d.example","subject":{"en":"x"},"message":{"en":"x"}}`), 400,
		apitest.InvalidAttributeBody("from", "the address contains a control character"))
	r.Expect("a name that cannot be kept", ask(http.MethodPut, "/a%5Cb", body), 400,
		apitest.InvalidAttributeBody("_id", "the name must have 1 to 128 bytes and no slashes or control characters"))
	r.Expect("remove", ask(http.MethodDelete, "/welcome", ""), 200, strings.Replace(shown, `"1"`, `"2"`, 1))
	r.Expect("gone", ask(http.MethodDelete, "/welcome", ""), 404, apitest.NotFound)
}
