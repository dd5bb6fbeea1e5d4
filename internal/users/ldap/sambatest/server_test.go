package sambatest

import "testing"

func TestActiveDirectoryAccountStates(t *testing.T) {
	d := Start(t)
	for _, name := range []string{"active", "expired", "locked", "reset", "deleted"} {
		d.AddUser(name, nil)
	}
	d.AddUser("new", Attributes{"pwdLastSet": {"0"}})
	d.AddGroup("Staff", "active")
	d.Expire("expired")
	d.Lock("locked")
	d.SetPassword("reset", "Another-Horse-8")
	d.Delete(DN("deleted"))
	for name, want := range map[string]string{"active": "", "expired": "701", "locked": "775", "reset": "52e", "deleted": "52e", "new": "773"} {
		if got := d.Bind(name, Password); got != want {
			t.Errorf("bind as %s: got code %q, want %q", name, got, want)
		}
	}
}
