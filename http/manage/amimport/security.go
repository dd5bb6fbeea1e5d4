package amimport

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"sojourn/http/client"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
	"sojourn/internal/shellword"
)

// The settings that need more than a comparison.
const (
	groupLockout = "accountlockout"
	lockoutMode  = groupLockout + ".loginFailureLockoutMode"
	moduleLogin  = "security.moduleBasedAuthEnabled"
	loginStore   = "trees.authenticationSessionsStateManagement"
)

// settingChange holds the effective value of a setting before and after the import.
type settingChange struct{ path, before, after string }

// weakens reports whether the change reduces the protection of logins, sessions or tokens.
func (c settingChange) weakens() bool {
	before, _ := strconv.Atoi(c.before) // used only for numbers
	after, _ := strconv.Atoi(c.after)
	switch c.path {
	case lockoutMode, "security.addClearSiteDataHeader", "trees.authenticationTreeCookieHttpOnly",
		"stateless.openam-session-stateless-enable-session-blacklisting", "coreOAuth2Config.issueRefreshTokenOnRefreshedToken":
		return c.after == "false"
	case moduleLogin, "security.zeroPageLoginAllowedWithoutReferrer", "general.statelessSessionsEnabled", "clientDynamicRegistrationConfig.allowDynamicRegistration":
		return c.after == "true"
	case "advancedOAuth2Config.codeVerifierEnforced":
		return c.before == "true"
	case "userprofile.dynamicProfileCreation":
		return c.before == "false"
	case "security.zeroPageLoginReferrerWhiteList", "quotas.iplanet-am-session-enable-session-constraint", "stateless.statelessSigningType", "stateless.statelessEncryptionType":
		return slices.Contains([]string{"[]", "OFF", "NONE"}, c.after)
	case groupLockout + ".loginFailureDuration", groupLockout + ".lockoutDurationMultiplier":
		return after < before
	case groupLockout + ".lockoutDuration": // 0 is forever
		return after > 0 && (before == 0 || after < before)
	case groupLockout + ".loginFailureCount", "trees.authenticationSessionsMaxDuration", "trees.suspendedAuthenticationTimeout", "dynamic.maxSessionTime", "dynamic.maxIdleTime",
		"coreOAuth2Config.codeLifetime", "coreOAuth2Config.accessTokenLifetime", "coreOAuth2Config.refreshTokenLifetime": // -1 is forever
		return before > 0 && (after < 0 || after > before)
	}
	return false
}

// findChanges returns the settings whose effective value changes if u replaces the stored document.
func (p *plan) findChanges(u *unit) (changes []settingChange) {
	own := map[string]json.RawMessage{u.id: encode(u.body)}
	layers := settings.Layers{Realm: own}
	origin := settings.FromRealm
	if u.kind == realm.KindGlobal {
		layers = settings.Layers{Global: own}
		origin = settings.FromGlobal
	}
	exported, _ := layers.EffectiveSettings() // the server refuses an invalid document
	defaults, _ := settings.Layers{Realm: map[string]json.RawMessage{u.id: encode(object{})}}.EffectiveSettings()
	text := func(value json.RawMessage) string { return strings.Trim(string(value), `"`) }
	for _, s := range defaults {
		if s.Document != u.id {
			continue
		}
		c := settingChange{path: s.Path, before: text(s.Value)}
		current, exists := p.inForce[s.Document+"."+s.Path]
		if exists {
			c.before = text(current.Value)
		}
		i := slices.IndexFunc(exported, func(e settings.EffectiveSetting) bool {
			return e.Document == u.id && e.Path == s.Path && e.Origin == origin
		})
		switch {
		case i >= 0:
			c.after = text(exported[i].Value)
		case current.Inherited != nil:
			c.after = text(current.Inherited.Value)
		default:
			continue
		}
		if c.after != c.before {
			changes = append(changes, c)
		}
	}
	return changes
}

// reviewSecurity warns about the settings that the import weakens. In the top-level realm, and in the global settings
// that it inherits, it leaves out those that would weaken the login of administrators.
func (p *plan) reviewSecurity() {
	for _, u := range slices.Concat(p.ofKind(realm.KindSettings), p.ofKind(realm.KindGlobal)) {
		var lockout []settingChange // one finding, because its values only make sense together
		for _, c := range p.findChanges(u) {
			switch {
			case strings.HasPrefix(c.path, groupLockout+"."):
				lockout = append(lockout, c)
			case c.path == loginStore:
				u.warn(fmt.Sprintf("the store of logins in progress changes from %s to %s. %s", c.before, c.after, p.howToRestore(u, c)))
			case c.path == moduleLogin && c.weakens() && p.target == realm.Root:
				p.keepStoredSetting(u, moduleLogin)
			case c.weakens():
				u.warn(fmt.Sprintf("%s becomes weaker: it changes from %s to %s. %s", c.path, c.before, c.after, p.howToRestore(u, c)))
			}
		}
		switch i := slices.IndexFunc(lockout, settingChange.weakens); {
		case i < 0, string(p.inForce[u.id+"."+lockoutMode].Value) != "true":
		case p.target == realm.Root:
			p.keepStoredSetting(u, groupLockout)
		case lockout[i].path == lockoutMode:
			u.warn("account lockout is turned off, so wrong passwords no longer lock an account. " + p.howToRestore(u, lockout...))
		default:
			u.warn(fmt.Sprintf("account lockout becomes weaker: %s changes from %s to %s. %s", lockout[i].path, lockout[i].before, lockout[i].after, p.howToRestore(u, lockout...)))
		}
	}
}

// keepStoredSetting replaces a setting or a group in u with the stored one.
func (p *plan) keepStoredSetting(u *unit, path string) {
	names := strings.Split(path, ".")
	if u.kind == realm.KindGlobal {
		names = slices.Insert(names, 0, settings.GlobalWrapperKey(u.id))
	}
	last := len(names) - 1
	parent := u.body
	for _, name := range names[:last] {
		inner, isObject := parent[name].(object)
		if !isObject {
			inner = object{}
			parent[name] = inner
		}
		parent = inner
	}
	delete(parent, names[last])
	if stored := valueAt(decodeObject(p.stored[u.key].Body), names...); stored != nil {
		parent[names[last]] = stored
	}
	u.warn(path + " is not imported and stays as it is, because the export would weaken the protection of the top-level realm's administrators")
}

func (p *plan) howToRestore(u *unit, changes ...settingChange) string {
	target := string(p.target)
	if u.kind == realm.KindGlobal {
		target = client.Global
	}
	words := []string{"To restore it, run: sojourn realms set", shellword.Quote(target), u.id}
	for _, c := range changes {
		words = append(words, shellword.Quote(c.path+"="+c.before))
	}
	return strings.Join(words, " ")
}
