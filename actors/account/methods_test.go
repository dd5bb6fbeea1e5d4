package account_test

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"sojourn/actors/account"
)

// methodsUsedAt returns a Methods in which each of the methods was used at the given time.
func methodsUsedAt(at time.Time, methods ...account.Method) account.Methods {
	var all account.Methods
	for _, m := range methods {
		all = all.With(m, at)
	}
	return all
}

// Sessions and cookies store these names, and applications read the amr values.
func TestMethodNames(t *testing.T) {
	for m, want := range map[account.Method]struct{ name, amr string }{
		account.Password: {"password", "pwd"}, account.EmailLink: {"emailLink", "email"}, account.EmailCode: {"emailCode", "email"},
		account.SMSCode: {"smsCode", "sms"}, account.IdentityProvider: {"provider", "fed"}, account.SecurityQuestions: {"questions", "kba"},
		account.DeviceKey: {"deviceKey", "swk"}, account.RememberMe: {"rememberMe", ""}, account.Unrecorded: {"unrecorded", ""},
		account.TOTP: {"totp", "otp"}, account.Push: {"push", "swk"}, account.SecurityKey: {"securityKey", "hwk"},
		account.Passkey: {"passkey", "hwk mfa"}, account.RecoveryCode: {"recoveryCode", "otp"},
	} {
		parsed, known := account.ParseMethod(want.name)
		if amr := strings.Join(methodsUsedAt(noon(), m).AMR(), " "); m.String() != want.name || !known || parsed != m || amr != want.amr {
			t.Errorf("%s: named %q, parsed as %q, amr %q", want.name, m, parsed, amr)
		}
	}
}

func TestAMRReportsMFAOnlyForTwoFactors(t *testing.T) {
	for want, methods := range map[string][]account.Method{
		"mfa otp pwd":   {account.Password, account.TOTP, account.RecoveryCode},
		"email mfa swk": {account.EmailLink, account.Push},
		"fed hwk mfa":   {account.IdentityProvider, account.SecurityKey},
		"email pwd":     {account.Password, account.EmailCode},
		"pwd swk":       {account.Password, account.DeviceKey},
		"hwk otp":       {account.TOTP, account.SecurityKey},
		"":              {account.RememberMe, account.Unrecorded},
	} {
		if got := strings.Join(methodsUsedAt(noon(), methods...).AMR(), " "); got != want {
			t.Errorf("%v: %q, want %q", methods, got, want)
		}
	}
}

func TestMethodsKeepTheLaterTime(t *testing.T) {
	early, late := time.Unix(100, 0), time.Unix(200, 0)
	a, b := methodsUsedAt(late, account.Password).With(account.TOTP, early), methodsUsedAt(early, account.Password).With(account.TOTP, late)
	for name, tc := range map[string]struct {
		got  account.Methods
		want string
	}{
		"With":         {a.With(account.Password, early), "password=200 totp=100"},
		"Merge":        {a.Merge(b), "password=200 totp=200"},
		"WithoutTimes": {a.WithoutTimes(), "password=1 totp=1"},
		"no time":      {methodsUsedAt(time.Time{}, account.RememberMe), "rememberMe=1"},
	} {
		if got := tc.got.String(); got != tc.want {
			t.Errorf("%s: %q, want %q", name, got, tc.want)
		}
	}
	if old := a.WithoutTimes(); old.IsZero() || !old.Has(account.Push, account.TOTP) || old.Has(account.Push) || !(account.Methods{}).WithoutTimes().IsZero() {
		t.Errorf("without times: %s", old)
	}
}

func TestParseMethodsSkipsWhatItCannotRead(t *testing.T) {
	const text = "password=2 later=5 totp=7  push push= passkey=0 smsCode=-3 securityKey=1e3 emailCode=99999999999999999999 Password=4"
	if got := account.ParseMethods(text).String(); got != "password=2 totp=7" {
		t.Errorf("parsed as %q", got)
	}
}

func FuzzParseMethods(f *testing.F) {
	for _, seed := range []string{"", "password=1766722628 totp=1766722640", "passkey=-1 later=5 =", "push=9223372036854775807\tpush=+2"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		methods := account.ParseMethods(text)
		for entry := range strings.FieldsSeq(methods.String()) {
			if name, _, _ := strings.Cut(entry, "="); !strings.Contains(text, name+"=") {
				t.Errorf("%q grants %s", text, name)
			}
		}
		encoded, err := json.Marshal(methods)
		var again account.Methods
		if err == nil {
			err = json.Unmarshal(encoded, &again)
		}
		if err != nil || again != methods {
			t.Errorf("%q is read back as %q, %v", methods, again, err)
		}
	})
}
