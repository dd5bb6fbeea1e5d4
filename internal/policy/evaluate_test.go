package policy

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"sojourn/internal/realm"
	"sojourn/internal/urlmatch"
)

const everybody = `{"type":"NOT","subject":{"type":"NONE"}}`

func decode(fields string) (*Policy, error) {
	body := `{"active":true,"resources":["https://a.example/*"],"actionValues":{"GET":true},"subject":` + everybody + "," + fields + "}"
	return Decode(realm.Document{Realm: "/shop", ID: "p", Body: []byte(body)}, time.LoadLocation)
}

// newRequest returns that of ann, a member of staff, who has logged in five minutes before Wednesday 10:30 UTC.
func newRequest() *Request {
	now := time.Date(2030, time.January, 2, 10, 30, 0, 0, time.UTC)
	return &Request{Realm: "/shop", Now: now, IP: "::ffff:192.0.2.9", Session: &Session{
		Realm: "/shop", Username: "ann", Level: 3, Journeys: []string{"Plain"}, Details: details{authTime: now.Add(-5 * time.Minute)},
	}}
}

type details struct{ authTime time.Time }

func (d details) AuthTime() time.Time               { return d.authTime }
func (details) Property(name string) (string, bool) { return "a|Gold", name != "writable" }
func (details) InGroup(name string) bool            { return name == "staff" }
func (details) Attribute(string) []string           { return nil }

// evaluate decides a page with one policy for each of the given fields, which may be invalid.
func evaluate(req *Request, fields ...string) Decision {
	policies := make([]*Policy, len(fields))
	for i := range fields {
		policies[i], _ = decode(fields[i])
	}
	resource, _ := urlmatch.Parse("https://a.example/x")
	return NewSet(policies).Evaluate(req, resource)
}

func TestThreeValuedLogic(t *testing.T) {
	const staff = `subject "Identity","subjectValues":["id=staff,ou=group,o=shop,ou=services,o=corp"]`
	const guest = `subject "JwtClaim","claimName":"role","claimValue":"guest"`
	claimsOnly := func(req *Request) { req.Session = nil }
	otherRealm := func(req *Request) { req.Session.Realm = "/other" }
	for _, tt := range []struct {
		part   string
		change func(*Request)
		want   truth
	}{
		{part: staff, want: yes},
		{part: staff, change: claimsOnly, want: unknown},
		{part: staff, change: otherRealm, want: unknown},
		{part: `subject "Identity","subjectValues":["id=ann,ou=user,dc=am","id=ann,ou=group,o=shop,ou=services,dc=am"]`, want: no},
		{part: `subject "AuthenticatedUsers"`, change: otherRealm, want: unknown},
		{part: `subject "NONE"`, change: otherRealm, want: unknown},
		{part: `subject "Identity","subjectValues":["id=ann,ou=user,o=other,ou=services,dc=am"]`, change: otherRealm, want: unknown},
		{part: guest, want: unknown},
		{part: guest, change: otherRealm, want: unknown},
		{part: guest, change: func(req *Request) { req.Claims = map[string][]string{"role": {"guest"}} }, want: yes},
		{part: guest, change: func(req *Request) { req.Claims = map[string][]string{"sub": {"ann"}} }, want: no},
		{part: `condition "AuthLevel","authLevel":3`, want: yes},
		{part: `condition "LEAuthLevel","authLevel":"2"`, want: no},
		{part: `condition "LEAuthLevel","authLevel":2`, change: claimsOnly, want: unknown},
		{part: `condition "AuthenticateToService","authenticateToService":"/shop:Plain"`, want: yes},
		{part: `condition "AuthenticateToRealm","authenticateToRealm":"shop"`, want: yes},
		{part: `condition "Session","maxSessionTime":6`, want: yes},
		{part: `condition "Session","maxSessionTime":6`, change: claimsOnly, want: unknown},
		{part: `condition "SessionProperty","properties":{"p":["gold"]},"ignoreValueCase":true`, want: yes},
		{part: `condition "SessionProperty","properties":{"p":["gold"]}`, want: no},
		{part: `condition "SessionProperty","properties":{"writable":["a"]}`, want: unknown},
		{part: `condition "IPv4","startIp":"192.0.2.1","endIp":"192.0.2.9","ipRange":[],"dnsName":[]`, want: yes},
		{part: `condition "IPv6","startIp":"::1","endIp":"ffff::"`, want: no},
		{part: `condition "IPv4","startIp":"192.0.2.9"`, change: func(req *Request) { req.IP = "" }, want: unknown},
		{part: `condition "IPv4","dnsName":["*.example"]`, want: unknown},
		{part: `condition "SimpleTime","startTime":"22:00","endTime":"11:30","startDay":"sat","endDay":"wed","enforcementTimeZone":"GMT+1:00"`, want: yes},
		{part: `condition "SimpleTime","startDate":"2030:01:03","endDate":"2031:01:01"`, want: no},
		{part: `condition "OAuth2Scope","requiredScopes":["a"]`, want: unknown},
		{part: `condition "OAuth2Scope","requiredScopes":["a","b"]`, change: func(req *Request) { req.Scopes = []string{"a"} }, want: no},
		{part: `condition "Transaction","authenticationStrategy":"AuthenticateToTreeConditionAdvice","strategySpecifier":"Pay"`, want: unknown},
		{part: `condition "OR","conditions":[]`, want: yes},
		{part: `condition "Script"`, want: unknown},
		{part: `condition "AuthLevel","level":0`, want: unknown},
		{part: `subject "Policy"`, want: unknown},
	} {
		req := newRequest()
		if tt.change != nil {
			tt.change(req)
		}
		key, fields, _ := strings.Cut(tt.part, " ")
		plain := fmt.Sprintf(`%q:{"type":%s}`, key, fields)
		negated := fmt.Sprintf(`%q:{"type":"NOT",%s}`, key, plain)
		allows := evaluate(req, plain).Actions["GET"]
		allowsUnderNot := evaluate(req, negated).Actions["GET"]
		passesDeny := evaluate(req, `"active":true`, plain+`,"actionValues":{"GET":false}`).Actions["GET"]
		if allows != (tt.want == yes) || allowsUnderNot != (tt.want == no) || passesDeny != (tt.want == no) {
			t.Errorf("%s: allows %t, under NOT %t, passes a deny %t; want the value %d", tt.part, allows, allowsUnderNot, passesDeny, tt.want)
		}
	}
}

func TestAdvicesAndExpiry(t *testing.T) {
	const level, old = `{"type":"AuthLevel","authLevel":5}`, `{"type":"Session","maxSessionTime":5,"terminateSession":true}`
	for condition, want := range map[string]string{
		`{"type":"AND","conditions":[` + level + "," + old + "]}":     "false [5] never",
		`{"type":"OR","conditions":[` + level + "," + old + "]}":      "false [5 deny terminateSession] never",
		`{"type":"NOT","condition":` + old + "}":                      "true [] never",
		`{"type":"Session","maxSessionTime":15}`:                      "true [] 10:40",
		`{"type":"SimpleTime","startTime":"09:00","endTime":"16:59"}`: "true [] 17:00",
		`{"type":"SimpleTime","startTime":"12:00","endTime":"16:59"}`: "true [] 12:00",
	} {
		d := evaluate(newRequest(), `"active":true`, `"condition":`+condition)
		var values []string
		for _, advice := range d.Advices {
			values = append(values, advice.Value)
		}
		expires := "never"
		if !d.Expires.IsZero() {
			expires = d.Expires.UTC().Format("15:04")
		}
		if got := fmt.Sprint(d.Actions["GET"], " ", values, " ", expires); got != want {
			t.Errorf("%s: got %s, want %s", condition, got, want)
		}
	}
}

func TestInvalidResourcesCloseTheWholeSet(t *testing.T) {
	for _, fields := range []string{`"resources":["/*/-*-"]`, `"active":"yes"`} {
		if d := evaluate(newRequest(), `"active":true`, fields); len(d.Actions) > 0 {
			t.Errorf("%s: got %v", fields, d.Actions)
		}
	}
}

func TestRestrictionsCoverATrailingSlash(t *testing.T) {
	var policies []*Policy
	for _, fields := range []string{
		`"resources":["https://a.example/docs/*","https://a.example/docs/*?*"]`,
		`"resources":["https://a.example/docs/export","https://a.example/docs/export?*"],"actionValues":{"GET":false}`,
		`"resources":["https://a.example/docs/pay"],"condition":{"type":"AuthLevel","authLevel":5}`,
		`"resources":["https://a.example/docs/invalid"],"condition":{"type":"Script"}`,
	} {
		p, _ := decode(fields)
		policies = append(policies, p)
	}
	for target, want := range map[string]bool{
		"/docs/": true, "/docs/export/x": true, "/docs/export/": false, "/docs/export//?a": false, "/docs/pay/": false, "/docs/invalid/": false,
	} {
		visit, err := urlmatch.ParseVisit("https://a.example", target, []string{"GET"}, false)
		if v := NewSet(policies).Admit(newRequest(), visit); err != nil || v.IsAllowed != want {
			t.Errorf("%s: %s, %v", target, v.Explain(), err)
		}
	}
}

func TestWarnings(t *testing.T) {
	for fields, want := range map[string]string{
		`"active":true`:                                  "",
		`"resources":["*://*:*/*?*"]`:                    "only URLs with a query",
		`"actionValues":{"GET":false}`:                   `add the resource "https://a.example/*?*"`,
		`"condition":{"type":"AuthLevel","authLevel":5}`: "add the resource",
		`"actionValues":{"GET":false},"resources":["http://a/*","http://a/*?*"]`: "",
		`"subject":{"type":"Identity","subjectValues":["id=a,ou=user,dc=am"]}`:   "another realm",
	} {
		p, err := decode(fields)
		if got := strings.Join(p.Warnings(), "\n"); err != nil || !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("%s: got %q, %v; want %q", fields, got, err, want)
		}
	}
}
