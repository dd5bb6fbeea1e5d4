package page

import "sojourn/http/api"

// consolePath is the path of the admin console, relative to the context path.
const consolePath = "/operate"

// consoleActions returns the link to the admin console if the signed-in user has an administrative
// role. The link is also shown if the login is too weak for that role, because the console then
// explains what is missing.
func (v *view) consoleActions() []action {
	session, err := v.r.CallerSession()
	if err != nil {
		return nil
	}
	if _, err := v.r.AdministrativeRole(session); err != nil && !api.IsWeakLogin(err) {
		return nil
	}
	return []action{linkAction(v.Locale.AdminConsole, v.Base+consolePath)}
}
