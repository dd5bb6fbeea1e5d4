package nodes

import (
	"sojourn/actors/node"
	"sojourn/internal/realm"
)

// Builtin is the registry of every node type that this server has.
func Builtin() *node.Registry {
	var all *node.Registry
	find := func(name string) (*node.Type, bool) { return all.Type(name) }
	all = node.NewRegistry(append(node.StructuralTypes(),
		// Questions to the user, or to the client.
		choiceCollectorType(),
		createPasswordType(),
		debugType(),
		deviceProfileCollectorType(),
		messageType(),
		metadataType(),
		passwordCollectorType(),
		pollingWaitType(),
		usernameCollectorType(),
		validatedPasswordType(),
		validatedUsernameType(),
		zeroPageLoginType(),

		// Accounts: they look at one, change it, or write to its owner.
		accountActiveDecisionType(),
		accountLockoutType(),
		agentDataStoreDecisionType(),
		anonymousUser(),
		attributePresentDecisionType(),
		attributeValueDecisionType(),
		dataStoreDecisionType(),
		displayUserNameType(),
		emailSuspendType(),
		emailTemplateType(),
		identifyExistingUserType(),
		identityStoreDecisionType(),
		incrementLoginCountType(),
		ldapDecisionType(),
		loginCountDecisionType(),
		retryLimitDecisionType(),

		// What AM calls a managed object: the user's entry with all that a journey has collected.
		acceptTermsType(),
		attributeCollectorType(),
		consentCollectorType(),
		createObjectType(),
		defineQuestionsType(),
		patchObjectType(),
		queryFilterDecisionType(),
		questionsDecisionType(),
		requiredAttributesDecisionType(),
		termsDecisionType(),
		verifyQuestionsType(),

		// What devices tell of themselves, and the keys that applications have on them.
		deviceBindingType(),
		deviceBindingStorageType(),
		deviceMatchType(),
		deviceSaveType(),
		deviceSigningType(),
		geofenceType(),
		locationMatchType(),
		tamperingType(),

		// Things that log in by a key of their own.
		thingLoginType(),
		thingRegistrationType(),

		// A second factor.
		appLinksType(),
		appRegistrationType(),
		appStorageType(),
		authenticationType(),
		oneTimePasswordCollectorType(),
		oneTimePasswordGeneratorType(),
		oneTimePasswordMailType(),
		oneTimePasswordTextType(),
		optOutType(),
		passkeyStorageType(),
		pushRegistrationType(),
		pushResultType(),
		pushSenderType(),
		pushWaitType(),
		recoveryCollectorType(),
		recoveryDisplayType(),
		registrationOptionsType(),
		registrationType(),
		tokenVerifierType(),

		// Identity providers.
		olderProviderType("SocialFacebookNode", "Social Facebook", realm.TypeFacebook, "facebook", "public_profile,email"),
		olderProviderType("SocialGoogleNode", "Social Google", realm.TypeGoogle, "google", "profile email"),
		olderProviderType("SocialNode", "OAuth 2.0", realm.TypeOAuth2, "", ""),
		providerChoiceType(),
		providerHandlerType("SocialProviderHandlerNode", "Legacy Social Provider Handler Node", false),
		providerHandlerType("SocialProviderHandlerNodeV2", "Social Provider Handler Node", true),
		provisionType(),

		// Other servers.
		pwnedPasswordType(),
		restType(),
		twilioCollectorType(),
		twilioRecipientType(),
		twilioSenderType(),

		// The way of a journey, and its measurement.
		authLevelDecisionType(),
		flowControlType(),
		meterType(),
		modifyAuthLevelType(),
		sessionData(),
		setState(),
		timerStart(),
		timerStopType(),
		updateJourneyTimeoutType(),

		// What the end of a journey carries.
		persistentCookieDecisionType(),
		registerLogoutWebhook(),
		removeSessionProperties(),
		setCustomCookie(),
		setErrorDetails(),
		setFailureDetails(),
		setFailureURL(),
		setPersistentCookie(),
		setSessionProperties(),
		setSuccessDetails(),
		setSuccessURL(),

		// Scripts of a realm. One of the types stands for others, which it finds when it is configured.
		configProviderType(find),
		decisionType(),
		designedType(),
	)...)
	return all.WithStepUps(stepUpTrees(all))
}
