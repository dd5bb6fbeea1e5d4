package nodes_test

import (
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"sojourn/actors/node"
	"sojourn/actors/nodes"
	"sojourn/actors/script"
)

// server is a node.EffectRunner that records the HTTP request.
type server struct{ asked node.SendHTTPRequest }

func (s *server) Do(effect any) any {
	s.asked = effect.(node.SendHTTPRequest)
	return node.HTTPResult{Response: script.Response{Status: 200}}
}

func callREST(t *testing.T, attributes map[string]any, shared node.Values) node.SendHTTPRequest {
	t.Helper()
	raw, err := json.Marshal(attributes)
	if err != nil {
		t.Fatal(err)
	}
	typ, _ := nodes.Builtin().Type("RESTNode")
	made, err := typ.Build(config(t, typ.Name, string(raw)))
	if err != nil {
		t.Fatal(err)
	}
	to, state := &server{}, node.State{Shared: shared}
	if _, err := made.Node.Process(&node.Context{State: &state, Ending: &node.Ending{}, Request: &node.Request{}, Effects: to}); err != nil {
		t.Fatal(err)
	}
	return to.asked
}

// Values are escaped to suit their position in the request: URL, header or body.
func TestRESTRequest(t *testing.T) {
	shared := node.Values{
		"name": `Ann "B" & C`, "n": 3.0, "object": map[string]any{"list": []any{"a", 2.0}, "x": "y z"}, "base": "https://api.example.org/v1",
		"json": `{"a":[1]}`, "form": "a=b&c=d", "ready": "a%20b", "username": "ann%40example.com", "password": `{"$ne":""}`, "line": "a\r\nHost: b", "token": "t1",
	}
	const at = "https://api.example.org/v1/"
	for name, tt := range map[string]struct {
		node map[string]any
		want script.Request
	}{
		"a URL with a query": {
			map[string]any{"restURL": "${base}/users/${name}?a=1", "queryParamsMap": map[string]any{"q": "x ${ready}", "p": "{{object.$.x}}"}},
			script.Request{Method: "GET", URL: at + "users/Ann%20%22B%22%20%26%20C?a=1&p=y%20z&q=x%20a%20b"},
		},
		"what people type is no more than a text": {
			map[string]any{"restURL": at + "${username}", "requestMode": "POST", "payload": `{"password":${password}}`},
			script.Request{
				Method: "POST", URL: at + "ann%2540example.com", Headers: map[string][]string{"Content-Type": {"application/json"}},
				Body: `{"password":"{\"$ne\":\"\"}"}`,
			},
		},
		"headers and a login": {
			map[string]any{
				"restURL": at, "headersMap": map[string]any{"authorization2": "Bearer ${token}", "X-Line": "${line}"},
				"basicAuthn": true, "basicAuthnUsername": "robot", "basicAuthnPassword": "${token}",
			},
			script.Request{Method: "GET", URL: at, Headers: map[string][]string{"Authorization2": {"Bearer t1"}, "X-Line": {"a  Host: b"}, "Authorization": {"Basic cm9ib3Q6dDE="}}},
		},
		"JSON": {
			map[string]any{"restURL": at, "requestMode": "POST", "payload": `{"q\"":"<${name}>","n":${n},"t":${name},"o":${object},"l":${object.$.list[-1]},"j":${json},"s":"${json}","m":${missing}}`},
			script.Request{
				Method: "POST", URL: at, Headers: map[string][]string{"Content-Type": {"application/json"}},
				Body: `{"q\"":"<Ann \"B\" \u0026 C>","n":3,"t":"Ann \"B\" \u0026 C","o":{"list":["a",2],"x":"y z"},"l":2,"j":{"a":[1]},"s":"{\"a\":[1]}","m":null}`,
			},
		},
		"a form": {
			map[string]any{"restURL": at, "requestMode": "POST", "bodyType": "XWWWFORMURLENCODED", "payload": "name=${name}&ready=${ready}"},
			script.Request{
				Method: "POST", URL: at, Headers: map[string][]string{"Content-Type": {"application/x-www-form-urlencoded"}},
				Body: "name=Ann%20%22B%22%20%26%20C&ready=a%20b",
			},
		},
		"a whole form": {
			map[string]any{"restURL": at, "requestMode": "PUT", "bodyType": "XWWWFORMURLENCODED", "payload": "${form}"},
			script.Request{Method: "PUT", URL: at, Headers: map[string][]string{"Content-Type": {"application/x-www-form-urlencoded"}}, Body: "a=b&c=d"},
		},
		"XML of one's own kind": {
			map[string]any{"restURL": at, "requestMode": "PATCH", "bodyType": "XML", "payload": "<a>${name}</a>", "headersMap": map[string]any{"content-type": "text/xml"}},
			script.Request{Method: "PATCH", URL: at, Headers: map[string][]string{"Content-Type": {"text/xml"}}, Body: "<a>Ann &#34;B&#34; &amp; C</a>"},
		},
		"a certificate that came as one line": {
			map[string]any{"restURL": at, "usemTLS": true, "publicCert": "-----BEGIN CERTIFICATE----- AB CD -----END CERTIFICATE-----", "privateKey": "${token}"},
			script.Request{Method: "GET", URL: at, Certificate: "-----BEGIN CERTIFICATE-----\nAB\nCD\n-----END CERTIFICATE-----\nt1"},
		},
		"no body": {
			map[string]any{"restURL": at, "requestMode": "DELETE", "payload": "x"},
			script.Request{Method: "DELETE", URL: at},
		},
	} {
		got := callREST(t, tt.node, shared)
		if a, b := fmt.Sprintf("%+v", got.Request), fmt.Sprintf("%+v", tt.want); a != b || !got.RecordResponse || got.Timeout > 10*time.Second {
			t.Errorf("%s:\n%s\nwant\n%s", name, a, b)
		}
		if text := fmt.Sprintf("%v %+v %#v", got, got, got); strings.Contains(text, "t1") || strings.Contains(text, "Ann") {
			t.Errorf("%s: formatting the effect reveals its values: %s", name, text)
		}
	}
}

// No value can inject JSON fields or query parameters into the request.
func TestRESTValuesCannotInjectFields(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		value := rapid.OneOf(rapid.String(), rapid.StringOf(rapid.SampledFrom([]rune("\"\\{}$,:&=% a1")))).Draw(rt, "value")
		shared := node.Values{"v": value}
		body := callREST(t, map[string]any{"restURL": "https://h.example/", "requestMode": "POST", "payload": `{"a":"x${v}","b":${v},"c":1}`}, shared).Request.Body
		var got map[string]any
		if err := json.Unmarshal([]byte(body), &got); err != nil || len(got) != 3 || got["a"] != "x"+strings.ToValidUTF8(value, "\ufffd") {
			rt.Fatalf("the body is %q, %v", body, err)
		}
		u, err := url.Parse(callREST(t, map[string]any{"restURL": "https://h.example/p", "queryParamsMap": map[string]any{"q": "${v}"}}, shared).Request.URL)
		if err != nil || u.Host != "h.example" || len(u.Query()) != 1 {
			rt.Fatalf("the URL is %v, %v", u, err)
		}
	})
}
