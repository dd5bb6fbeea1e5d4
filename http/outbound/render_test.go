package outbound

import (
	"encoding/json"
	"encoding/xml"
	"maps"
	"net/url"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"sojourn/cts/session"
	"sojourn/internal/realm"
)

func sampleSession(properties map[string]string) session.Session {
	return session.Session{
		Principal: session.Principal{Realm: "/alpha", Username: "bjensen", UniversalID: "id=bjensen,ou=user,o=alpha"},
		AuthLevel: 5, Properties: properties,
	}
}

func TestRender(t *testing.T) {
	x := sampleSession(map[string]string{"AMCtxId": "ctx-1", "path": "a/b?c=d&e", "evil": "x\r\nHost: other", "quote": `"},{"`})
	for _, tt := range []struct {
		name    string
		webhook realm.Webhook
		want    renderedRequest
	}{
		{
			"nothing to replace",
			realm.Webhook{URL: "https://h/p", Body: "ended"},
			renderedRequest{url: "https://h/p", body: "ended"},
		},
		{
			"properties, stored and derived, and the reason",
			realm.Webhook{URL: "https://h/p", Body: "${AMCtxId} ${UserId} ${AuthLevel} ${WebhookEventType}"},
			renderedRequest{url: "https://h/p", body: "ctx-1 bjensen 5 LOGOUT"},
		},
		{
			"what is unknown stays",
			realm.Webhook{URL: "https://h/p", Body: "${nothing} ${ ${AMCtxId} $${AMCtxId} ${AMCtxId"},
			renderedRequest{url: "https://h/p", body: "${nothing} ${ ctx-1 $ctx-1 ${AMCtxId"},
		},
		{
			"a value in a path and a query",
			realm.Webhook{URL: "https://h/${path}?q=${path}&r=${evil}"},
			renderedRequest{url: "https://h/a%2Fb%3Fc%3Dd%26e?q=a%2Fb%3Fc%3Dd%26e&r=x%0D%0AHost%3A%20other"},
		},
		{
			"a value in JSON",
			realm.Webhook{URL: "https://h/p", Body: `{"q":"${quote}","l":${AuthLevel}}`},
			renderedRequest{url: "https://h/p", body: `{"q":"\"},{\"","l":5}`},
		},
		{
			"a value in a form",
			realm.Webhook{URL: "https://h/p", Body: "q=${path}", Headers: map[string]string{"content-type": "application/x-www-form-urlencoded"}},
			renderedRequest{url: "https://h/p", body: "q=a%2Fb%3Fc%3Dd%26e"},
		},
		{
			"a value in XML that is declared",
			realm.Webhook{URL: "https://h/p", Body: `<?xml version="1.0"?><e a="${path}">${quote}</e>`, Headers: map[string]string{"content-type": "Application/SOAP+XML; charset"}},
			renderedRequest{url: "https://h/p", body: `<?xml version="1.0"?><e a="a/b?c=d&amp;e">&#34;},{&#34;</e>`},
		},
		{
			"a value in XML that nobody declares",
			realm.Webhook{URL: "https://h/p", Body: "\n<e>${path}</e>"},
			renderedRequest{url: "https://h/p", body: "\n<e>a/b?c=d&amp;e</e>"},
		},
		{
			"a value in text that looks like XML",
			realm.Webhook{URL: "https://h/p", Body: "<${path}>", Headers: map[string]string{"Content-Type": "text/plain"}},
			renderedRequest{url: "https://h/p", body: "<a/b?c=d&e>"},
		},
		{
			"a value in JSON whose type is written badly",
			realm.Webhook{URL: "https://h/p", Body: `{"q":"${quote}"}`, Headers: map[string]string{"Content-Type": "application/json; charset"}},
			renderedRequest{url: "https://h/p", body: `{"q":"\"},{\""}`},
		},
		{
			"a value in a header",
			realm.Webhook{URL: "https://h/p", Headers: map[string]string{"X-Who": "${evil}"}},
			renderedRequest{url: "https://h/p", header: map[string][]string{"X-Who": {"x  Host: other"}}},
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			got, err := renderWebhook(tt.webhook, LogoutValues(x, session.Logout))
			if err != nil || got.url != tt.want.url || got.body != tt.want.body {
				t.Errorf("rendered %+v, %v; want %+v", got, err, tt.want)
			}
			for name, want := range tt.want.header {
				if got.header.Get(name) != want[0] {
					t.Errorf("%s is %q, want %q", name, got.header.Get(name), want[0])
				}
			}
		})
	}
	large := realm.Webhook{URL: "https://h/p", Body: strings.Repeat("${long}", 100)}
	if _, err := renderWebhook(large, LogoutValues(sampleSession(map[string]string{"long": strings.Repeat("x", 4<<10)}), session.Logout)); err == nil {
		t.Error("a request of 400 KiB was rendered, want an error")
	}
}

func TestContentType(t *testing.T) {
	for body, want := range map[string]string{
		` {"a":1}`: "application/json", "[1]": "application/json", "": "text/plain; charset=utf-8", "a=b": "text/plain; charset=utf-8",
	} {
		c, err := renderWebhook(realm.Webhook{URL: "https://h/", Body: body}, LogoutValues(sampleSession(nil), session.Logout))
		if err != nil || c.header.Get("Content-Type") != want {
			t.Errorf("%q is sent as %q, %v", body, c.header.Get("Content-Type"), err)
		}
	}
}

// No session property can inject anything into a webhook request. The host, the number of query parameters and the
// number of JSON members stay the same, and a header value stays on one line.
func TestSessionPropertiesCannotInject(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		value := rapid.String().Draw(rt, "value")
		x := sampleSession(map[string]string{"p": value})
		c, err := renderWebhook(realm.Webhook{
			URL: "https://host.example/a/${p}/b?q=${p}&r=1", Body: `{"p":"${p}","n":1}`, Headers: map[string]string{"X-P": "${p}"},
		}, LogoutValues(x, session.Destroyed))
		if err != nil {
			rt.Fatal(err)
		}
		u, err := url.Parse(c.url)
		if err != nil || u.Host != "host.example" || len(u.Query()) != 2 || u.Query().Get("q") != value || u.Path != "/a/"+value+"/b" {
			rt.Fatalf("the URL is %q, %v", c.url, err)
		}
		var body map[string]any
		if err := json.Unmarshal([]byte(c.body), &body); err != nil || len(body) != 2 || body["p"] != strings.ToValidUTF8(value, "\ufffd") {
			rt.Fatalf("the body is %q, %v", c.body, err)
		}
		if strings.ContainsAny(c.header.Get("X-P"), "\r\n\x00") || len(c.header) != 2 {
			rt.Fatalf("the header is %q", c.header)
		}
	})
}

// In an XML body, any session property remains plain text: in an element, an attribute and a CDATA section.
func TestSessionPropertiesAreEscapedInXML(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		value := rapid.OneOf(rapid.String(), rapid.StringOf(rapid.SampledFrom([]rune("]]>]]><![CDATA[&;'\"ü\x01")))).Draw(rt, "value")
		c, err := renderWebhook(realm.Webhook{
			URL: "https://h/", Body: `<e a="${p}" b='${p}'><t>${p}</t><c><![CDATA[${p}]]></c></e>`, Headers: map[string]string{"Content-Type": "text/xml"},
		}, LogoutValues(sampleSession(map[string]string{"p": value}), session.Destroyed))
		if err != nil {
			rt.Fatal(err)
		}
		var got struct {
			A string `xml:"a,attr"`
			B string `xml:"b,attr"`
			T string `xml:"t"`
			C string `xml:"c"`
		}
		if err := xml.Unmarshal([]byte(c.body), &got); err != nil {
			rt.Fatalf("the body is %q, %v", c.body, err)
		}
		want := replaceInvalidXMLChars(strings.ToValidUTF8(value, "\ufffd"))
		lines := strings.NewReplacer("\r\n", "\n", "\r", "\n") // XML parsers normalize unescaped line ends
		if got.A != want || got.B != want || got.T != want || got.C != lines.Replace(want) {
			rt.Fatalf("%q became %+q", value, got)
		}
	})
}

// expand agrees with a simple reference implementation that replaces one variable after another. The values
// contain no variables.
func TestExpandMatchesReference(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		values := rapid.MapOf(rapid.StringMatching(`[a-c.]{1,3}`), rapid.StringMatching(`[x-z]*`)).Draw(rt, "values")
		template := rapid.StringMatching(`([a-c.$]|\$\{[a-c.]{1,3}\}){0,20}`).Draw(rt, "template")
		want := template
		for name, value := range maps.All(values) {
			want = strings.ReplaceAll(want, "${"+name+"}", value)
		}
		if got := expand(template, values, func(v string) string { return v }); got != want {
			rt.Fatalf("%q became %q, want %q", template, got, want)
		}
	})
}
