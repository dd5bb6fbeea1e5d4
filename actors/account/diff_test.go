package account_test

import (
	"reflect"
	"strings"
	"testing"

	"sojourn/actors/account"
	"sojourn/internal/realm"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

func TestDiff(t *testing.T) {
	const apps = string(factor.OATH)
	oath, withApp := []factor.Kind{factor.OATH}, user(apps, app)
	editedApp := func(old, next string) identity.Identity { return user(apps, strings.Replace(app, old, next, 1)) }
	for name, tc := range map[string]struct {
		before, after identity.Identity
		want          account.Changes
	}{
		"a profile attribute":        {user("sn", "A"), user("sn", "B"), account.Changes{}},
		"the password":               {user(), identity.Identity{Hash: "other"}, account.Changes{Password: true}},
		"a first address":            {user(), user("mail", "a@example.com"), account.Changes{Email: true}},
		"the order of addresses":     {user("mail", "a", "mail", "b"), user("mail", "b", "mail", "a"), account.Changes{Email: true}},
		"an address in another case": {user("mail", "a"), user("mail", "a", "MAIL", "b"), account.Changes{Email: true}},
		"a first phone number":       {user(), user("mobile", "1"), account.Changes{FirstPhone: true}},
		"another phone number":       {user("telephoneNumber", "1"), user("telephoneNumber", "2"), account.Changes{Phone: true}},
		"a removed phone number":     {user("mobile", "1"), user(), account.Changes{Phone: true}},
		"a linked provider":          {user(), user(identity.AttributeLinks, "google-1"), account.Changes{Providers: true}},
		"security questions":         {user("kbaInfo", "a"), user("kbaInfo", "b"), account.Changes{SecurityQuestions: true}},
		"an agent":                   {user(), user(identity.AttributeAgent, "x"), account.Changes{Machine: true}},
		"a new app":                  {user(), withApp, account.Changes{Added: oath, RecoveryCodes: true}},
		"a removed app":              {withApp, user(), account.Changes{Removed: oath}},
		"another secret":             {withApp, editedApp(`"00"`, `"11"`), account.Changes{Added: oath, Removed: oath}},
		"a renamed app":              {withApp, editedApp(`{`, `{"deviceName":"Mine","lastAccessDate":5,"counter":3,`), account.Changes{}},
		"a used recovery code":       {withApp, editedApp(`"x"`, `"used z"`), account.Changes{}},
		"a new recovery code":        {withApp, editedApp(`"x"`, `"z"`), account.Changes{RecoveryCodes: true}},
		"an unreadable app":          {user(apps, "encrypted"), user(), account.Changes{Removed: oath}},
		"a second passkey": {
			user(string(factor.WebAuthn), passkey), user(string(factor.WebAuthn), passkey, string(factor.WebAuthn), `{"uuid":"q"}`),
			account.Changes{Added: []factor.Kind{factor.WebAuthn}},
		},
		"another public key": {
			user(string(factor.Bound), `{"uuid":"b","key":{"kty":"EC","x":"1"}}`), user(string(factor.Bound), `{"uuid":"b","key":{"kty":"EC","x":"2"}}`),
			account.Changes{Added: []factor.Kind{factor.Bound}, Removed: []factor.Kind{factor.Bound}},
		},
		"a new phone":                    {user(), user(string(factor.Push), phone), account.Changes{Added: []factor.Kind{factor.Push}}},
		"opting out of an app":           {withApp, user(apps, app, factor.OATH.ChoiceAttribute(), factor.Declined), account.Changes{OptOut: true}},
		"opting out without a device":    {user(), user(factor.OATH.ChoiceAttribute(), factor.Declined), account.Changes{}},
		"opting in with a second factor": {withApp, user(apps, app, factor.OATH.ChoiceAttribute(), factor.Chosen), account.Changes{}},
	} {
		got := account.Diff(tc.before, tc.after)
		if !reflect.DeepEqual(got, tc.want) || got.NeedStrongestLogin() == reflect.DeepEqual(tc.want, account.Changes{FirstPhone: tc.want.FirstPhone, Machine: tc.want.Machine}) {
			t.Errorf("%s: %+v (needs the strongest login: %t), want %+v", name, got, got.NeedStrongestLogin(), tc.want)
		}
	}
}

func TestDetachingAGroupFromItsProviderGrantsItsRole(t *testing.T) {
	roles := realm.RoleGroups{Administrators: []string{"ops"}}
	synced := identity.Identity{Attributes: identity.Identity{}.SyncProviderGroups("corp", []identity.GrantedGroup{{Name: "ops", Mapped: true}})}
	if account.Diff(synced, synced).GrantsRole(roles) {
		t.Error("an unchanged membership grants a role")
	}
	if !account.Diff(synced, identity.Identity{}.JoinGroup("ops")).GrantsRole(roles) {
		t.Error("a membership that became permanent grants no role")
	}
}
