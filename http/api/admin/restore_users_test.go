package admin_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"sojourn/internal/users/identity"
)

// parseAccounts reads accounts of the form name:ID or name:ID:attribute:value.
func parseAccounts(list string) (users []identity.Identity) {
	for entry := range strings.FieldsSeq(list) {
		parts := strings.Split(entry, ":")
		user := identity.Identity{Realm: "/beta", Name: parts[0], Attributes: map[string][]string{identity.AttributeID: {parts[1]}}}
		if len(parts) > 2 {
			user.Attributes[parts[2]] = parts[3:]
		}
		users = append(users, user)
	}
	return users
}

func describeAccount(user identity.Identity) string {
	return fmt.Sprint(user.Name, ":", user.AccountID(), user.Links(), user.Values("mail"))
}

func TestInterruptedRestoreKeepsEachAccountOnce(t *testing.T) {
	for name, tc := range map[string]struct{ saved, current string }{
		"renames":               {saved: "ann:1 zed:2", current: "zoe:1 abe:2"},
		"a chain":               {saved: "a:1 b:2 c:3", current: "b:1 c:2 d:3"},
		"a reverse chain":       {saved: "b:1 c:2 d:3", current: "a:1 b:2 c:3"},
		"a swap":                {saved: "a:1 b:2", current: "b:1 a:2"},
		"a cycle":               {saved: "a:1 b:2 c:3", current: "b:1 c:2 a:3"},
		"reused names":          {saved: "a:1 b:2 c:3", current: "a:8 b:1 c:9"},
		"a moved link":          {saved: "a:1:aliasList:x b:2", current: "a:1 b:2:aliasList:x"},
		"a new user's link":     {saved: "a:1:aliasList:x b:2", current: "a:1 b:2 c:3:aliasList:x"},
		"swapped links":         {saved: "a:1:aliasList:x b:2:aliasList:y", current: "a:1:aliasList:y b:2:aliasList:x"},
		"two cycles that touch": {saved: "a:1:mail:x b:2:mail:y c:3:mail:z d:4", current: "b:1:mail:x a:2:mail:z c:3:mail:y e:4:aliasList:q"},
		"swapped addresses":     {saved: "a:1:mail:x b:2:mail:y", current: "a:1:mail:y b:2:mail:x"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newRestoreFixture(t)
			f.backup.Users = parseAccounts(tc.saved)
			for writes, status := 0, 0; status != 200; writes++ {
				stored := map[string]identity.Identity{}
				for _, user := range parseAccounts(tc.current) {
					stored[user.Name] = user
				}
				f.Users.All["/beta"] = stored
				f.cut.left = writes
				status, _ = f.restore("realm=/beta&yes=true")
				seen := map[string]bool{}
				for _, user := range stored {
					isSame := func(other identity.Identity) bool { return describeAccount(other) == describeAccount(user) }
					if !slices.ContainsFunc(parseAccounts(tc.current+" "+tc.saved), isSame) {
						t.Errorf("after %d writes, the account %s is neither as before nor as in the backup", writes, describeAccount(user))
					}
					for _, value := range slices.Concat(user.Links(), user.Values("mail"), []string{user.AccountID()}) {
						if seen[value] {
							t.Errorf("after %d writes, two accounts have %s", writes, value)
						}
						seen[value] = true
					}
				}
				f.cut.left = 1 << 30
				if again, body := f.restore("realm=/beta&yes=true"); again != 200 || len(stored) != len(f.backup.Users) {
					t.Fatalf("the repetition leaves %d users: %d %s", len(stored), again, body)
				}
				for _, want := range f.backup.Users {
					if strings.Contains(tc.current, want.AccountID()) && !seen[want.AccountID()] {
						t.Errorf("after %d writes, the account of %s is missing", writes, want.Name)
					}
					if got := stored[want.Name]; got.AccountID() != want.AccountID() || !slices.Equal(got.Links(), want.Links()) || got.FirstValue("mail") != want.FirstValue("mail") {
						t.Errorf("the repetition leaves %s with %v", want.Name, got.Attributes)
					}
				}
			}
		})
	}
}

// One transaction locks all its users, and with them the logins of others.
func TestRestoreSplitsALongCycleOfAddresses(t *testing.T) {
	const users = 450
	f := newRestoreFixture(t)
	stored := map[string]identity.Identity{}
	f.backup.Users = nil
	for i := range users {
		f.backup.Users = append(f.backup.Users, parseAccounts(fmt.Sprintf("u%d:%[1]d:mail:m%[1]d", i))...)
		shifted := parseAccounts(fmt.Sprintf("u%d:%[1]d:mail:m%d", i, (i+1)%users))[0]
		stored[shifted.Name] = shifted
	}
	f.Users.All["/beta"] = stored
	var progress []int
	for status := 0; status != 200; {
		f.cut.left = len(progress)
		status, _ = f.restore("realm=/beta&yes=true")
		restored := 0
		for _, want := range f.backup.Users {
			if describeAccount(stored[want.Name]) == describeAccount(want) {
				restored++
			}
		}
		progress = append(progress, restored)
	}
	if !slices.ContainsFunc(progress, func(n int) bool { return n > 0 && n < users }) || progress[len(progress)-1] != users {
		t.Errorf("the numbers of restored users are %v, want several steps up to %d", progress, users)
	}
}
