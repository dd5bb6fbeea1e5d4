package cli

import (
	"strings"

	"github.com/spf13/cobra"
)

// commandExamples returns the example command lines that --help shows. The map key is the command
// path without "sojourn", such as "users add".
func commandExamples() map[string]string {
	return map[string]string{
		"": `sojourn serve --dev
sojourn init
sojourn users list --config sojourn.yaml
sojourn login --server https://login.example.com/am`,

		"backup": `sojourn backup sojourn.backup
sojourn backup backups --keep 14
sojourn backup rescue.backup --data data --secret secret`,
		"new-cluster": `sojourn new-cluster copied-data staging-data --secret secret --new-secret staging-secret
sojourn new-cluster data new-data --secret secret --survivor`,
		"backup check": `sojourn backup check sojourn.backup
sojourn backup check sojourn.backup --max-age 26h --json`,
		"restore": `sojourn restore sojourn.backup --yes
sojourn restore sojourn.backup --yes --old-secret old-secret
sojourn restore sojourn.backup --realm /alpha
sojourn restore sojourn.backup --realm /alpha --user anna --yes`,
		"bench": `sojourn bench --subjects validate,login --rounds 3
sojourn bench --subjects login-default --binary ./sojourn-0.3.0`,
		"chaos":      `sojourn chaos --members 3 --scenario kill,leave --for 2m`,
		"completion": `sojourn completion bash > /etc/bash_completion.d/sojourn`,
		"version":    `sojourn version --json`,
		"serve": `sojourn serve --dev
sojourn serve --config sojourn.yaml
sojourn serve --data data --secret secret --cluster 10.0.0.1:7946 --join 10.0.0.1:7946,10.0.0.2:7946,10.0.0.3:7946 --expect 2`,

		"init": `sojourn init
sojourn init --package --domain login.example.com --accept-terms
sojourn init --domain login.example.com --proxy 127.0.0.1
sojourn init --yes --http 0.0.0.0:8080 --public-url https://login.example.com
sojourn init --yes --cluster 10.0.0.1:7946 --join 10.0.0.1:7946,10.0.0.2:7946,10.0.0.3:7946`,

		"doctor": `sojourn doctor --config sojourn.yaml
sojourn doctor --config sojourn.yaml --server http://127.0.0.1:8080/am`,

		"ldap": `sojourn ldap test --config sojourn.yaml`,
		"ldap test": `sojourn ldap test --config sojourn.yaml
sojourn ldap test ann@corp.example.com --realm /corp --config sojourn.yaml`,

		"providers": `sojourn providers add google --client-id 1234.apps.googleusercontent.com --client-secret-file secret.txt`,
		"providers add": `sojourn providers add github --client-id Ov23li --client-secret-file -
sojourn providers add microsoft --tenant example.com --client-id 6731de76 --client-secret-file secret.txt
sojourn providers add apple --client-id com.example.login --team-id A1B2 --key-id C3D4 --client-secret-file AuthKey.p8
sojourn providers add office --title "Head office" --issuer https://sso.example.com --client-id shop --client-secret-file -`,
		"providers list": `sojourn providers list --realm /alpha`,
		"providers show": `sojourn providers show google`,
		"providers set": `sojourn providers set google --client-secret-file secret.txt --redirect ""
sojourn providers set google --allow-domain example.com --sync-profile
sojourn providers set github --allow-organization acme --sync-groups --map-group acme/it=admins
sojourn providers set github --enabled=false`,
		"providers remove": `sojourn providers remove github`,
		"providers test":   `sojourn providers test google`,
		"emails":           `sojourn emails list`,
		"emails list":      `sojourn emails list --realm /alpha`,
		"emails show":      `sojourn emails show invitation --language de`,
		"emails set":       `sojourn emails set invitation --language en --subject 'Welcome to {{object.siteName}}'`,
		"emails add":       `sojourn emails add welcome --subject Welcome --body 'Hello {{object.givenName}}'`,
		"emails import":    `sojourn emails import securityNotification template.yaml`,
		"emails remove":    `sojourn emails remove welcome`,
		"emails reset":     `sojourn emails reset invitation`,
		"emails test":      `sojourn emails test invitation`,
		"realms set-logo":  `sojourn realms set-logo /alpha logo.png`,
		"clients":          `sojourn clients add grafana --redirect https://grafana.example.com/login/generic_oauth`,
		"clients add": `sojourn clients add grafana --redirect https://grafana.example.com/login/generic_oauth
sojourn clients add shop --public --redirect https://shop.example.com/ --realm /alpha
sojourn clients add reports --service --scope read
sojourn clients add billing --service --client-secret-file secret.txt`,
		"clients list":                 `sojourn clients list --realm /alpha`,
		"clients show":                 `sojourn clients show grafana --json`,
		"clients set":                  `sojourn clients set grafana --redirect https://g.example.com/login/generic_oauth`,
		"clients registration":         `sojourn clients registration enable --audience https://mcp.example.com/mcp`,
		"clients registration enable":  `sojourn clients registration enable --audience https://mcp.example.com/mcp --scope mcp:tools --group staff`,
		"clients registration disable": `sojourn clients registration disable --remove-clients`,
		"clients registration list":    `sojourn clients registration list --realm /alpha`,
		"clients rotate-secret":        `sojourn clients rotate-secret grafana --keep-old 1h`,
		"clients status":               `sojourn clients status --realm /alpha`,
		"clients errors":               `sojourn clients errors grafana`,
		"clients failed-logouts":       `sojourn clients failed-logouts`,
		"clients remove":               `sojourn clients remove grafana`,

		"sign-in-methods": `sojourn sign-in-methods --realm /alpha
sojourn sign-in-methods --enable registration,providers --disable passwordReset`,
		"mfa": `sojourn mfa require --role administrator`,
		"mfa require": `sojourn mfa require --realm /alpha
sojourn mfa require --group staff
sojourn mfa require --client grafana`,
		"mfa remove": `sojourn mfa remove --group staff`,
		"mfa show":   `sojourn mfa show --realm /alpha --json`,

		"config":           `sojourn config check sojourn.yaml`,
		"config check":     `sojourn config check sojourn.yaml --http 0.0.0.0:8080`,
		"config show":      `sojourn config show sojourn.yaml | grep -v default`,
		"config sample":    `sojourn config sample > sojourn.yaml`,
		"config node-zone": `sojourn config node-zone worker-1 /zone/zone`,
		"config reference": `sojourn config reference man --to /usr/local/share/man/man1`,

		"journeys":       `sojourn journeys import journeys.json`,
		"journeys check": `sojourn journeys check journeys.json Login`,
		"journeys test":  `sojourn journeys test login.yaml --case "wrong password"`,
		"journeys add":   `sojourn journeys add registration forgotten-password --realm /alpha`,
		"journeys update": `sojourn journeys update
sojourn journeys update --realm /alpha --yes`,
		"journeys list":   `sojourn journeys list --realm /alpha`,
		"journeys import": `sojourn journeys import journeys.json Login Register --realm /alpha`,
		"journeys export": `sojourn journeys export Login --indent --file login.json
sojourn journeys export Login --format yaml --file login.yaml`,
		"journeys delete": `sojourn journeys delete Register --realm /alpha`,
		"journeys draw": `sojourn journeys draw Login --file login.svg
sojourn journeys draw Staff --from staff.yaml --file staff.svg
sojourn journeys draw Registration --built-in > registration.svg`,

		"journeys counts":   `sojourn journeys counts Login --since 7d --version 3 --application grafana`,
		"journeys history":  `sojourn journeys history Login --realm /alpha`,
		"journeys diff":     `sojourn journeys diff Login --from 3 --to 5`,
		"journeys rollback": `sojourn journeys rollback Login 3 --note "The retry limit locks users out"`,

		"journeys drafts":                `sojourn journeys drafts list`,
		"journeys drafts list":           `sojourn journeys drafts list --realm /alpha`,
		"journeys drafts discard":        `sojourn journeys drafts discard Login`,
		"journeys stored-tests":          `sojourn journeys stored-tests download Login`,
		"journeys stored-tests download": `sojourn journeys stored-tests download Login --realm /alpha`,
		"journeys stored-tests upload":   `sojourn journeys stored-tests upload Login Login.test.yaml --replace`,
		"journeys stored-tests delete":   `sojourn journeys stored-tests delete Login`,

		"scripts":      `sojourn scripts check journeys.json`,
		"scripts list": `sojourn scripts list --realm /alpha`,
		"scripts show": `sojourn scripts show "OIDC Claims Script" > claims.js`,
		"scripts set": `sojourn scripts set "Company claims" claims.js --kind claims
sojourn scripts set rules rules.js --kind library`,
		"scripts attach": `sojourn scripts attach "Company claims"
sojourn scripts attach "Company claims" --client grafana`,
		"scripts detach": `sojourn scripts detach "Company claims" --client grafana`,
		"scripts remove": `sojourn scripts remove "Company claims"`,
		"scripts check":  `sojourn scripts check journeys.json`,
		"scripts run":    `sojourn scripts run journeys.json "Check risk" --state '{"username":"alice"}'`,

		"webhooks":      `sojourn webhooks list`,
		"webhooks list": `sojourn webhooks list --realm /alpha`,
		"webhooks show": `sojourn webhooks show sms`,
		"webhooks set": `sojourn webhooks set sms --url https://sms.example.com/send --header-file headers.txt --body-file body.json
sojourn webhooks set ended --url 'https://app.example.com/ended?session=${AMCtxId}' --method GET`,
		"webhooks remove": `sojourn webhooks remove sms`,

		"login": `sojourn login --server https://login.example.com/am --realm /alpha
sojourn login --user ann --password-stdin < password
sojourn login --status`,
		"jobs":       `sojourn jobs list --failed`,
		"jobs list":  `sojourn jobs list --failed`,
		"jobs retry": `sojourn jobs retry --failed`,
		"logout":     `sojourn logout`,

		"keys":        `sojourn keys new secret`,
		"keys new":    `sojourn keys new secret`,
		"keys change": `sojourn keys change secret`,
		"keys list":   `sojourn keys list --json`,
		"keys rotate": `sojourn keys rotate session-signing session-encryption`,

		"members":         `sojourn members --server http://10.0.0.1:8080/am`,
		"members list":    `sojourn members list --wait --timeout 10m`,
		"members promote": `sojourn members promote m4`,
		"members remove":  `sojourn members remove 5f2c91aa`,

		"standby":         `sojourn standby promote --server http://10.1.0.1:8080/am --secret cluster.secret`,
		"standby promote": `sojourn standby promote --config /etc/sojourn/sojourn.yaml`,

		"realms":        `sojourn realms settings /alpha --changed`,
		"realms list":   `sojourn realms list`,
		"realms create": `sojourn realms create /alpha`,
		"changes":       `sojourn changes list --since 7d`,
		"changes list": `sojourn changes list --since 7d
sojourn changes list --realm /alpha --kind client --object grafana
sojourn changes list --author anna --via console --json`,
		"changes show":           `sojourn changes show 7ff9b4a1c2d3e4f50a1b2c3d`,
		"realms delete":          `sojourn realms delete /alpha --yes`,
		"realms settings":        `sojourn realms settings /alpha --changed`,
		"realms get":             `sojourn realms get @global server-advanced`,
		"realms reset":           `sojourn realms reset /alpha session`,
		"realms import-am":       `sojourn realms import-am export/ --dry-run`,
		"realms import-keycloak": `sojourn realms import-keycloak export/ --dry-run`,
		"realms import":          `sojourn realms import /alpha alpha.json`,
		"realms set": `sojourn realms set /alpha session dynamic.maxIdleTime=15 dynamic.maxSessionTime=7d
sojourn realms set / authentication core.orgConfig=Staff
sojourn realms set / validation 'validGotoDestinations=https://a.example.com/*,https://b.example.com/*'
sojourn realms set /alpha session session.json`,
		"realms apply": `sojourn realms apply realms --dry-run
sojourn realms apply realms --prune --realm /alpha`,
		"realms schema": `sojourn realms schema > realm.schema.json`,
		"realms export": `sojourn realms export /alpha > alpha.json
sojourn realms export --to realms`,

		"sessions":       `sojourn sessions list --user alice`,
		"sessions list":  `sojourn sessions list --user alice --realm /alpha`,
		"sessions end":   `sojourn sessions end --user alice`,
		"sessions watch": `sojourn sessions watch --json`,

		"groups":               `sojourn groups add staff`,
		"groups add":           `sojourn groups add staff --description "All employees"`,
		"groups list":          `sojourn groups list --realm /alpha --json`,
		"groups show":          `sojourn groups show staff`,
		"groups set":           `sojourn groups set staff --description "Employees and contractors"`,
		"groups rename":        `sojourn groups rename staff employees`,
		"groups delete":        `sojourn groups delete staff`,
		"groups add-member":    `sojourn groups add-member staff alice bob`,
		"groups remove-member": `sojourn groups remove-member staff bob`,

		"agents":        `sojourn agents passwd gateway --password-stdin`,
		"agents passwd": `sojourn agents passwd gateway --realm /alpha --password-stdin < password`,

		"users": `sojourn users add alice --password-stdin`,
		"users add": `sojourn users add alice --password-stdin --attribute mail=alice@example.com
sojourn users add amadmin --admin --password-stdin`,
		"users list":    `sojourn users list --realm /alpha --json`,
		"users enable":  `sojourn users enable alice`,
		"users disable": `sojourn users disable alice`,
		"users promote": `sojourn users promote bob --realm /alpha`,
		"users demote":  `sojourn users demote bob --realm /alpha`,
		"users invite": `sojourn users invite alice --email alice@example.com
sojourn users invite alice --valid-for 30d --goto https://wiki.example.com/
sojourn users invite alice --revoke`,
		"users passwd": `sojourn users passwd alice --password-stdin < password
sojourn users passwd alice --password-stdin --must-change`,
		"users show": `sojourn users show alice --json`,
		"users set": `sojourn users set alice mail=alice@example.com sn=
sojourn users set alice --group staff`,
		"users remove-device":      `sojourn users remove-device alice oath`,
		"users timeline":           `sojourn users timeline alice`,
		"policies":                 `sojourn policies list`,
		"policies list":            `sojourn policies list --policy-set iPlanetAMWebAgentService`,
		"forward-auth":             `sojourn forward-auth set wiki --url https://wiki.example.com`,
		"forward-auth list":        `sojourn forward-auth list`,
		"forward-auth set":         `sojourn forward-auth set wiki --url https://wiki.example.com --group staff`,
		"forward-auth rules":       `sojourn forward-auth rules wiki`,
		"forward-auth set-rule":    `sojourn forward-auth set-rule wiki '/admin/*' --group ops --require-mfa`,
		"forward-auth remove-rule": `sojourn forward-auth remove-rule wiki '/admin/*'`,
		"forward-auth config":      `sojourn forward-auth config wiki --proxy caddy --backend http://127.0.0.1:3000`,
		"forward-auth remove":      `sojourn forward-auth remove wiki`,
		"clients preview":          `sojourn clients preview wiki alice`,
		"users check-access":       `sojourn users check-access alice wiki`,
		"users unlink":             `sojourn users unlink alice google`,
		"users revoke-client":      `sojourn users revoke-client alice grafana`,
		"users rename":             `sojourn users rename alice alice.lee`,
		"users duplicates":         `sojourn users duplicates --realm /alpha`,
		"users delete":             `sojourn users delete alice`,
		"users export": `sojourn users export people.jsonl --realm /alpha
sojourn users export people.csv --csv userName,mail,givenName,sn`,
		"users import": `sojourn users import users.json --realm /alpha --overwrite
sojourn users import staff.csv --dry-run --map "Staff number=userName" --drop Salary`,
	}
}

// addExamples sets the Example help text of root and all its subcommands from commandExamples.
func addExamples(root *cobra.Command) {
	all := commandExamples()
	var add func(cmd *cobra.Command)
	add = func(cmd *cobra.Command) {
		if example := all[strings.TrimPrefix(strings.TrimPrefix(cmd.CommandPath(), root.Name()), " ")]; example != "" {
			cmd.Example = "  " + strings.ReplaceAll(example, "\n", "\n  ")
		}
		for _, sub := range cmd.Commands() {
			add(sub)
		}
	}
	add(root)
}
