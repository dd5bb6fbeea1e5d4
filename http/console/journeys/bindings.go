package journeys

// binding is a global object of a journey script. Help is in the markup of the nodes' help texts.
type binding struct{ Name, Help string }

// listBindings returns the most useful bindings first. docs/guides/scripts.md has the same ones.
func listBindings(isLegacy bool) []binding {
	own := []binding{
		{Name: "action", Help: "Chooses the outcome: `action.goTo(\"true\")`"},
		{Name: "callbacksBuilder", Help: "Prompts the user: `callbacksBuilder.nameCallback(\"Nickname\")`"},
	}
	others := "`requestCookies`, `utils`, `jwtAssertion`, `jwtValidator`, `journey`, `locales`, `require`, "
	user := "`idRepository.getIdentity(name).getAttributeValues(\"isMemberOf\")`"
	if isLegacy {
		own = []binding{{Name: "outcome", Help: "Chooses the outcome: `outcome = \"true\"`"}}
		others = "`sharedState`, `transientState`, `JavaImporter`, "
		user = "`idRepository.getAttribute(name, \"isMemberOf\")`"
	}
	return append(own,
		binding{Name: "nodeState", Help: "What earlier nodes have collected: `nodeState.get(\"username\")`"},
		binding{Name: "idRepository", Help: "A user's attributes, such as the groups: " + user},
		binding{Name: "callbacks", Help: "The user's answers to this script's prompts"},
		binding{Name: "httpClient", Help: "Sends HTTP requests"},
		binding{Name: "requestHeaders", Help: "The headers of the login's request"},
		binding{Name: "requestParameters", Help: "Its query parameters"},
		binding{Name: "existingSession", Help: "The session of a user who is already signed in"},
		binding{Name: "systemEnv", Help: "The server's variables"},
		binding{Name: "secrets", Help: "The server's secrets"},
		binding{Name: "logger", Help: "Writes to the server's log: `logger.error(\"text\")`"},
		binding{Name: "…", Help: "Also " + others + "`openidm`, `resumedFromSuspend`, `realm`, `scriptName` and `cookieName`"},
	)
}
