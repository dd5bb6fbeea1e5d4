package nodes

import (
	"sojourn/actors/node"
	"sojourn/internal/realm"
)

// Builtin returns a registry of all node types that the server supports.
func Builtin() *node.Registry {
	var all *node.Registry
	find := func(name string) (*node.Type, bool) { return all.Type(name) }
	all = node.NewRegistry(append(node.StructuralTypes(),
		// Nodes that prompt the user or the client for input.
		choiceCollectorType(),
		createPasswordType(),
		debugType(),
		deviceProfileCollectorType(),
		messageType(),
		stateMetadataType(),
		passwordCollectorType(),
		pollingWaitType(),
		usernameCollectorType(),
		validatedPasswordType(),
		validatedUsernameType(),
		zeroPageLoginType(),

		// Nodes that check or change an account, or email its owner.
		accountActiveDecisionType(),
		accountLockoutType(),
		agentDataStoreDecisionType(),
		anonymousUserType(),
		attributePresentDecisionType(),
		attributeValueDecisionType(),
		dataStoreDecisionType(),
		displayUserNameType(),
		emailSuspendType(),
		emailTemplateType(),
		externalAuthenticationType(),
		identifyExistingUserType(),
		identityStoreDecisionType(),
		incrementLoginCountType(),
		ldapDecisionType(),
		loginCountDecisionType(),
		retryLimitDecisionType(),

		// Nodes for registration and profile updates, which PingAM calls managed object nodes.
		acceptTermsType(),
		attributeCollectorType(),
		consentCollectorType(),
		createObjectType(),
		defineQuestionsType(),
		patchObjectType(),
		profileCompletenessDecisionType(),
		queryFilterDecisionType(),
		questionsDecisionType(),
		requiredAttributesDecisionType(),
		termsDecisionType(),
		timeSinceDecisionType(),
		verifyQuestionsType(),

		// Nodes for device profiles, and for keys that mobile apps bind to devices.
		deviceBindingType(),
		deviceBindingStorageType(),
		deviceMatchType(),
		deviceSaveType(),
		deviceSigningType(),
		geofenceType(),
		locationMatchType(),
		tamperingCheckType(),

		// Nodes that authenticate and register IoT devices ("things").
		thingLoginType(),
		thingRegistrationType(),

		// Nodes for multi-factor authentication.
		appLinksType(),
		combinedRegistrationType(),
		oathRegistrationType(),
		oathStorageType(),
		webAuthnAuthenticationType(),
		oneTimePasswordCollectorType(),
		oneTimePasswordGeneratorType(),
		otpEmailSenderType(),
		otpSMSSenderType(),
		optOutType(),
		passkeyStorageType(),
		pushRegistrationType(),
		pushResultType(),
		pushSenderType(),
		pushWaitType(),
		recoveryCollectorType(),
		recoveryDisplayType(),
		registrationOptionsType(),
		webAuthnRegistrationType(),
		oathVerifierType(),

		// Nodes for social login through external identity providers.
		legacySocialType("SocialFacebookNode", "Social Facebook", realm.TypeFacebook, "facebook", "public_profile,email"),
		legacySocialType("SocialGoogleNode", "Social Google", realm.TypeGoogle, "google", "profile email"),
		legacySocialType("SocialNode", "OAuth 2.0", realm.TypeOAuth2, "", ""),
		providerChoiceType(),
		providerHandlerType("SocialProviderHandlerNode", "Legacy Social Provider Handler Node", false),
		providerHandlerType("SocialProviderHandlerNodeV2", "Social Provider Handler Node", true),
		provisionAccountType(),

		// Nodes that call external HTTP services.
		captchaType(),
		legacyCaptchaType(),
		pwnedPasswordType(),
		httpClientType(),
		twilioCollectorType(),
		twilioRecipientType(),
		twilioSenderType(),

		// Nodes for control flow and metrics.
		authLevelDecisionType(),
		backchannelInitType(),
		backchannelNotificationType(),
		backchannelStatusType(),
		flowControlType(),
		meterType(),
		modifyAuthLevelType(),
		sessionDataType(),
		setStateType(),
		timerStartType(),
		timerStopType(),
		updateJourneyTimeoutType(),

		// Nodes for cookies, session properties and the final response of a login.
		cookiePresenceDecisionType(),
		persistentCookieDecisionType(),
		registerLogoutWebhookType(),
		removeSessionPropertiesType(),
		setCustomCookieType(),
		setErrorDetailsType(),
		setFailureDetailsType(),
		setFailureURLType(),
		setLogoutDetailsType(),
		setPersistentCookieType(),
		setSessionPropertiesType(),
		setSuccessDetailsType(),
		setSuccessURLType(),

		// Nodes for the journeys of authentication chains.
		chainFailureType(),
		decoyCodeType(),
		keptCredentialsType(),
		moduleCredentialsType(),
		moduleResultType(),
		sessionUserDecisionType(),

		// Nodes that run scripts. The Configuration Provider node wraps another node type, which it
		// looks up in this registry when it is configured.
		configProviderType(find),
		scriptedDecisionType(),
		designerNodeType(),
	)...)
	return all.WithStepUps(newStepUpBuilder(all)).WithInvitation(newInvitationBuilder(all))
}
