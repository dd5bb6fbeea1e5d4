package machine_test

import (
	"testing"

	"sojourn/actors/script"
)

// Device match scripts can read the state and the device profiles in the way that PingAM's template does.
func TestDeviceMatchScript(t *testing.T) {
	const known, other = `{"identifier":"a","metadata":{"v":[1,"é"]}}`, `{"identifier":"b"}`
	for _, tc := range []struct {
		name, text, want string
		next             bool
	}{
		{name: "the template", text: `
			var incoming = JSON.parse(sharedState.get("forgeRock.device.profile").toString());
			var stored = deviceProfilesDao.getDeviceProfiles(sharedState.get("username").asString(), sharedState.get("realm").asString());
			outcome = "unknownDevice";
			for (var i = 0; i < stored.size(); i++) {
				var one = JSON.parse(stored.get(i));
				if (one.identifier === incoming.identifier) outcome = String(one.metadata.v[1] === incoming.metadata.v[1]);
			}`, want: "true"},
		{name: "nobody's devices", text: `outcome = String(deviceProfilesDao.getDeviceProfiles("none", "/").size())`, want: "0"},
		{name: "profiles that are stored", text: `
			var all = deviceProfilesDao.getDeviceProfiles("bjensen", "/");
			all.get(0).put("alias", "Phone");
			deviceProfilesDao.saveDeviceProfiles("bjensen", "/", all);
			outcome = idRepository.getAttribute("bjensen", "deviceProfiles").toArray().join()`, want: `{"identifier":"a","metadata":{"v":[1,"é"]},"alias":"Phone"},` + other},
		{name: "a newer script", next: true, text: `
			var all = deviceProfilesDao.getDeviceProfiles("bjensen", realm);
			all[1].alias = "Laptop";
			deviceProfilesDao.saveDeviceProfiles("bjensen", realm, [all[1]]);
			outcome = String(all.length) + idRepository.getIdentity("bjensen").getAttributeValues("deviceProfiles").join()`, want: `2{"identifier":"b","alias":"Laptop"}`},
	} {
		t.Run(tc.name, func(t *testing.T) {
			h := newFakeHost()
			h.users["bjensen"]["deviceProfiles"] = []string{known, other}
			w := sampleInput()
			w.IsDeviceMatch = true
			w.Shared = map[string]any{"realm": "/", "username": "bjensen", "forgeRock.device.profile": map[string]any{"identifier": "a", "metadata": map[string]any{"v": []any{2.0, "é"}}}}
			r, err := generousLimits().Run(t.Context(), &script.Program{Name: "S", Text: tc.text, Next: tc.next}, &w, h)
			if got := describeResult(r, err); got != tc.want {
				t.Errorf("got %s, want %s", got, tc.want)
			}
		})
	}
}
