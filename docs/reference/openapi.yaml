# Edit this file by hand. "go test ./cmd/internal/daemon -run OpenAPI" checks it against the server.
openapi: 3.1.0

info:
  title: Sojourn REST API
  version: 0.5.0
  description: |
    The REST API of the Sojourn identity provider. It follows the REST API of PingAM.
    rest-api.md explains realms in paths, authentication, API versions, errors and paging.

    A `POST` operation selects what to do with the `_action` query parameter. If the body depends on
    the action, the `title` of each alternative schema lists the actions that use it.

servers:
  - url: '{origin}/am'
    description: The path `/am` is the default of `http.path`.
    variables: {origin: {default: 'http://127.0.0.1:8080'}}
security: [{sessionHeader: []}, {sessionCookie: []}, {operatorToken: []}]

tags:
  - {name: Authentication, description: Log in by running a journey.}
  - {name: Sessions, description: 'Validate, list and revoke sessions.'}
  - name: Users
    description: Manage users, their second factors and their linked accounts. Users can also manage their own account. Some self-service changes require a recent login.
  - name: Groups
    description: Groups and their members. In a realm whose users are in an LDAP directory, you can only list the groups of a user.
  - name: OAuth 2.0 and OpenID Connect
    description: The endpoints of the OpenID provider. The issuer URL uses the same realm path as the request.
  - name: Forward auth
    description: Authenticate requests for a reverse proxy. These endpoints accept every HTTP method and ignore the body.
  - name: Realms
    description: Manage realms. These operations require the administrator role in the top-level realm. The reader role is enough to list realms.
  - name: Settings
    description: Read and change the settings of a realm, and the global settings that realms inherit. These operations require the administrator role.
  - {name: Journeys and nodes, description: Manage journeys and their nodes. These operations require the administrator role.}
  - {name: Authentication chains, description: Manage authentication chains and their modules. These operations require the administrator role.}
  - {name: Scripts, description: Manage scripts. These operations require the administrator role.}
  - {name: OAuth clients, description: Register applications. These operations require the administrator role.}
  - {name: Authorization policies, description: Manage and evaluate the policies of PingAM's model. These operations require the administrator role.}
  - {name: Forward auth applications, description: Register applications that a reverse proxy protects. These operations require the administrator role.}
  - name: Identity providers
    description: Configure social login and other external identity providers. These operations require the administrator role.
  - name: Agent profiles
    description: Manage the profiles of gateways and policy agents. These operations require the administrator role.
  - name: Email templates and webhooks
    description: Manage email templates and webhooks. These operations require the administrator role.
  - name: Operations
    description: Operate the cluster. These endpoints are specific to Sojourn. The reader role can read members, logins and statistics. All other operations require the administrator role.
  - {name: Health and server information, description: 'Health checks, metrics and server information.'}

paths:
  /json/realms/{realm}/authenticate:
    parameters:
      - {$ref: '#/components/parameters/Realm'}
      - name: Accept-API-Version
        in: header
        description: '`resource=VERSION`. The versions are 1.2 and 2.1.'
        schema: {type: string}
    post:
      tags: [Authentication]
      operationId: authenticate
      summary: Start or continue a login
      description: Send no body to start a login. While the response has an `authId`, fill in its callbacks and send it back.
      security: [{}, {sessionHeader: []}, {sessionCookie: []}]
      parameters:
        - name: authIndexType
          in: query
          description: 'How to select the journey: `service`, `module`, `composite_advice`, `level` or `transaction`. Without it, the default journey of the realm runs.'
          schema: {type: string}
        - {name: authIndexValue, in: query, description: 'For `service`, the name of a journey or chain. For `module`, that of a module.', schema: {type: string}}
        - {name: goto, in: query, description: URL to return as `successUrl`. The realm must allow it., schema: {type: string}}
        - name: gotoOnFail
          in: query
          description: URL to return as `detail.failureUrl`. The realm must allow it.
          schema: {type: string}
        - name: ForceAuth
          in: query
          description: Run the journey even if the request has a valid session.
          schema: {type: boolean}
        - {name: noSession, in: query, description: Do not create a session., schema: {type: boolean}}
        - {name: sessionUpgradeSSOTokenId, in: query, description: Token of the session to upgrade., schema: {type: string}}
        - name: suspendedId
          in: query
          description: Resume a suspended login. The value comes from a link in an email.
          schema: {type: string}
        - {name: locale, in: query, description: Language of the prompts. It overrides `Accept-Language`., schema: {type: string}}
        - {name: X-OpenAM-Username, in: header, description: 'User name, for a login in one request.', schema: {type: string}}
        - {name: X-OpenAM-Password, in: header, description: 'Password, for a login in one request.', schema: {type: string}}
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/StepAnswer'}}}}
      responses:
        '200':
          description: The next step, or the session token if the login is complete. A completed login also sets the session cookie.
          content:
            application/json: {schema: {anyOf: [{$ref: '#/components/schemas/Step'}, {$ref: '#/components/schemas/LoginSuccess'}]}}
        '400':
          description: The journey or realm does not exist, or the body is invalid.
          content:
            application/json: {schema: {anyOf: [{$ref: '#/components/schemas/Error'}, {$ref: '#/components/schemas/ErrorV1'}]}}
        '401':
          description: 'The login failed. If `detail.errorCode` is `"110"`, the login has expired: start again.'
          content:
            application/json: {schema: {anyOf: [{$ref: '#/components/schemas/Error'}, {$ref: '#/components/schemas/ErrorV1'}]}}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/authenticate/backchannel/initialize:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    post:
      tags: [Authentication]
      operationId: createTransaction
      summary: Start back-channel authentication
      description: Requires the administrator role, or an OAuth client's own access token with the scope `back_channel_authentication`.
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/TransactionRequest'}}}}
      responses:
        '200':
          description: The transaction.
          content:
            application/json:
              schema:
                type: object
                required: [transaction, redirectUri]
                properties:
                  transaction: {type: string, description: Transaction ID.}
                  redirectUri: {type: string, description: Login page for the user.}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/authenticate/backchannel/info:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    post:
      tags: [Authentication]
      operationId: getTransaction
      summary: Get the state of back-channel authentication
      description: Requires the administrator role, or an OAuth client's own access token with the scope `back_channel_authentication`.
      requestBody:
        content: {application/json: {schema: {type: object, required: [transaction], properties: {transaction: {type: string}}}}}
      responses:
        '200': {description: The transaction., content: {application/json: {schema: {$ref: '#/components/schemas/Transaction'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/push/sns/message:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    post:
      tags: [Authentication]
      operationId: sendPushResponse
      summary: Respond from an authenticator app
      description: |
        The signed `jwt` authenticates the phone.

        - `register`: Completes the registration of a phone.
        - `authenticate`: Approves or denies a login.
        - `refresh`: Updates the device token of a phone.
      security: []
      parameters: [{name: _action, in: query, required: true, schema: {type: string, enum: [register, authenticate, refresh]}}]
      requestBody:
        content:
          application/json:
            schema:
              type: object
              required: [jwt]
              properties:
                jwt: {type: string}
                messageId: {type: string, description: For `register` and `authenticate`.}
                username: {type: string, description: For `refresh`.}
                mechanismUid: {type: string, description: For `refresh`.}
      responses:
        '200':
          description: The response was accepted.
          content: {application/json: {schema: {$ref: '#/components/schemas/Empty'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/sessions:
    parameters:
      - {$ref: '#/components/parameters/Realm'}
      - name: Accept-API-Version
        in: header
        description: '`resource=VERSION`. The versions are 1.2, 2.1, 3.1, 4.0 and 5.1.'
        schema: {type: string}
    get:
      tags: [Sessions]
      operationId: listSessions
      summary: List sessions
      description: The filter supports `eq` and `and` on `username`, `realm` and `sessionHandle`. Listing the sessions of other users requires the reader role.
      parameters:
        - {$ref: '#/components/parameters/QueryFilter'}
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/PageCookie'}
      responses:
        '200':
          description: The sessions.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Page', properties: {result: {items: {$ref: '#/components/schemas/Session'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [Sessions]
      operationId: runSessionAction
      summary: Validate, read, change or revoke sessions
      description: |
        An action applies to the session in `tokenId`, or else to the session of the caller.

        - `validate`: Reports whether the session is valid.
        - `getSessionInfo`: Returns the session without resetting its idle time.
        - `getSessionInfoAndResetIdleTime`: Returns the session and resets its idle time.
        - `refresh`: Resets the idle time.
        - `logout`: Revokes the session. The response includes any fields from a Set Logout Details node.
        - `getSessionProperties`: Returns the properties that the realm exposes.
        - `updateSessionProperties`: Sets the properties in the body.
        - `logoutByHandle`: Revokes the sessions in `sessionHandles`. For other users, it requires the support role.
        - `logoutByUser`: Revokes all sessions of `username`. For other users, it requires the support role.
        - `isActive`: Reports whether the session is valid. Version 1 only.
        - `getIdle`: Returns the idle time in seconds. Version 1 only.
        - `getMaxIdle`: Returns the idle timeout in minutes. Version 1 only.
        - `getMaxSessionTime`: Returns the maximum lifetime in minutes. Version 1 only.
        - `getTimeLeft`: Returns the remaining lifetime in seconds. Version 1 only.
        - `getMaxTime`: Same as `getTimeLeft`. Version 1 only.
        - `getPropertyNames`: Returns the names of the exposed properties. Version 1 only.
        - `getProperty`: Returns the named properties. Version 1 only.
        - `setProperty`: Sets the properties in the body. Version 1 only.
        - `deleteProperty`: Removes the named properties. Version 1 only.
      security: [{}, {sessionHeader: []}, {sessionCookie: []}, {operatorToken: []}]
      parameters:
        - name: _action
          in: query
          required: true
          schema:
            type: string
            enum:
              - validate
              - getSessionInfo
              - getSessionInfoAndResetIdleTime
              - refresh
              - logout
              - getSessionProperties
              - updateSessionProperties
              - logoutByHandle
              - logoutByUser
              - isActive
              - getIdle
              - getMaxIdle
              - getMaxSessionTime
              - getTimeLeft
              - getMaxTime
              - getPropertyNames
              - getProperty
              - setProperty
              - deleteProperty
        - {name: tokenId, in: query, description: The session to act on., schema: {type: string}}
        - {name: refresh, in: query, description: Whether `validate` and `isActive` reset the idle time., schema: {type: boolean}}
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/SessionRequest'}}}}
      responses:
        '200':
          description: The result of the action.
          content:
            application/json:
              schema:
                anyOf:
                  - {title: validate, $ref: '#/components/schemas/SessionValidation'}
                  - {title: 'getSessionInfo, getSessionInfoAndResetIdleTime', $ref: '#/components/schemas/Session'}
                  - {title: refresh, $ref: '#/components/schemas/SessionTimes'}
                  - {title: logout, type: object, required: [result], properties: {result: {type: string}}, additionalProperties: true}
                  - title: getSessionProperties, updateSessionProperties, getProperty
                    $ref: '#/components/schemas/SessionProperties'
                  - {title: isActive, type: object, required: [active], properties: {active: {type: boolean}}}
                  - {title: getIdle, type: object, required: [idletime], properties: {idletime: {type: integer}}}
                  - {title: getMaxIdle, type: object, required: [maxidletime], properties: {maxidletime: {type: integer}}}
                  - title: getMaxSessionTime
                    type: object
                    required: [maxsessiontime]
                    properties: {maxsessiontime: {type: integer}}
                  - {title: 'getTimeLeft, getMaxTime', type: object, required: [maxtime], properties: {maxtime: {type: integer}}}
                  - title: getPropertyNames
                    type: object
                    required: [properties]
                    properties: {properties: {type: array, items: {type: string}}}
                  - {title: 'setProperty, deleteProperty', $ref: '#/components/schemas/Success'}
                  - title: logoutByHandle
                    type: object
                    required: [result]
                    properties: {result: {type: object, additionalProperties: {type: boolean}}}
                  - {title: logoutByUser, $ref: '#/components/schemas/BooleanResult'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/sessions/{tokenId}:
    parameters:
      - {$ref: '#/components/parameters/Realm'}
      - {name: tokenId, in: path, required: true, description: Session token., schema: {type: string}}
      - name: Accept-API-Version
        in: header
        description: '`resource=VERSION`. The versions are 1.2, 2.1, 3.1, 4.0 and 5.1.'
        schema: {type: string}
    post:
      tags: [Sessions]
      operationId: runSessionActionByToken
      summary: Run a session action with the token in the path
      description: This form exists for older PingAM clients. Prefer `POST /sessions`, because proxies log paths.
      security: [{}, {sessionHeader: []}, {sessionCookie: []}, {operatorToken: []}]
      parameters:
        - name: _action
          in: query
          required: true
          schema:
            type: string
            enum:
              - validate
              - getSessionInfo
              - getSessionInfoAndResetIdleTime
              - refresh
              - logout
              - getSessionProperties
              - updateSessionProperties
              - isActive
              - getIdle
              - getMaxIdle
              - getMaxSessionTime
              - getTimeLeft
              - getMaxTime
              - getPropertyNames
              - getProperty
              - setProperty
              - deleteProperty
        - {name: refresh, in: query, description: Whether `validate` and `isActive` reset the idle time., schema: {type: boolean}}
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/SessionRequest'}}}}
      responses:
        '200':
          description: The result of the action.
          content:
            application/json:
              schema:
                anyOf:
                  - {title: validate, $ref: '#/components/schemas/SessionValidation'}
                  - {title: 'getSessionInfo, getSessionInfoAndResetIdleTime', $ref: '#/components/schemas/Session'}
                  - {title: refresh, $ref: '#/components/schemas/SessionTimes'}
                  - {title: logout, type: object, required: [result], properties: {result: {type: string}}, additionalProperties: true}
                  - title: getSessionProperties, updateSessionProperties, getProperty
                    $ref: '#/components/schemas/SessionProperties'
                  - {title: isActive, type: object, required: [active], properties: {active: {type: boolean}}}
                  - {title: getIdle, type: object, required: [idletime], properties: {idletime: {type: integer}}}
                  - {title: getMaxIdle, type: object, required: [maxidletime], properties: {maxidletime: {type: integer}}}
                  - title: getMaxSessionTime
                    type: object
                    required: [maxsessiontime]
                    properties: {maxsessiontime: {type: integer}}
                  - {title: 'getTimeLeft, getMaxTime', type: object, required: [maxtime], properties: {maxtime: {type: integer}}}
                  - title: getPropertyNames
                    type: object
                    required: [properties]
                    properties: {properties: {type: array, items: {type: string}}}
                  - {title: 'setProperty, deleteProperty', $ref: '#/components/schemas/Success'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/sessions/notifications:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [Sessions]
      operationId: streamSessionEvents
      summary: Stream session events
      description: Callers with a role receive events for all sessions of the realm. Other callers receive events for their current session.
      parameters:
        - {name: Last-Event-ID, in: header, description: 'Resume after this event, on any member.', schema: {type: string}}
      responses:
        '200':
          description: Server-sent events named `open`, `ended`, `changed`, `missed` and `over`, with JSON data.
          content: {text/event-stream: {schema: {type: string}}}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/users:
    parameters:
      - {$ref: '#/components/parameters/Realm'}
      - name: Accept-API-Version
        in: header
        description: '`resource=VERSION`. The versions are 1.2, 2.1, 3.0 and 4.0.'
        schema: {type: string}
    get:
      tags: [Users]
      operationId: listUsers
      summary: List users
      description: Returns at most 500 users per page, sorted by name. Send either `_queryFilter` or `search`. Requires the reader role.
      parameters:
        - {name: _queryFilter, in: query, description: 'Filter, such as `mail eq "ann@example.com"`. Use `true` for all users.', schema: {type: string}}
        - name: only
          in: query
          description: Selects users by their state. A request examines up to 2,000 users, so a page can be empty although it has a cookie.
          schema: {type: string, enum: [role, disabled, locked, invited, notInvited, secondFactor, noSecondFactor]}
        - name: search
          in: query
          description: The start of a username, a name or an email address. The results are sorted by what matched.
          schema: {type: string, maxLength: 255}
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/PageCookie'}
        - {$ref: '#/components/parameters/Fields'}
      responses:
        '200':
          description: The users.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Page', properties: {result: {items: {$ref: '#/components/schemas/User'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [Users]
      operationId: runUsersAction
      summary: Create, import or export users, or identify the caller
      description: |
        - `create`: Creates a user. Requires the administrator role.
        - `invite`: Creates a user together with an invitation. Requires the administrator role.
        - `import`: Creates users from a body with one JSON object per line. Requires the administrator role.
        - `export`: Returns all users, one JSON object per line. Requires the administrator role.
        - `idFromSession`: Returns the user of the session.
        - `duplicateEmails`: Lists up to 1,000 email addresses that several users have, as an address or as a name.
        - `validateGoto`: Returns `goto` if the realm allows that URL, and otherwise the default success URL.
      parameters:
        - {name: createGroups, in: query, description: 'For `create` and `invite`: also create the groups in `isMemberOf` that do not exist.', schema: {type: boolean}}
        - name: _action
          in: query
          required: true
          schema: {type: string, enum: [create, invite, import, export, duplicateEmails, idFromSession, validateGoto]}
        - {name: allowDifferentId, in: query, description: 'For `import` with `overwrite`: accept a line whose ID differs from that of the existing user.', schema: {type: boolean}}
        - {name: allowAdministrators, in: query, description: 'For `import` with `overwrite`: accept new credentials or contact details for a user who has a role.', schema: {type: boolean}}
        - {name: overwrite, in: query, description: 'For `import`: replace existing users. If an import fails with 503, `detail.newLines` lists the comma-separated numbers of the lines whose users it may have created.', schema: {type: boolean}}
        - name: secrets
          in: query
          description: 'For `export`: include password hashes and the secrets of second factors.'
          schema: {type: boolean, default: true}
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
                - {title: create, $ref: '#/components/schemas/UserInput'}
                - title: invite
                  type: object
                  required: [user]
                  properties:
                    user: {$ref: '#/components/schemas/UserInput'}
                    invitation: {type: object, description: The same options as for inviting an existing user.}
                - {title: validateGoto, type: object, required: [goto], properties: {goto: {type: string}}}
          application/x-ndjson: {schema: {type: string}}
      responses:
        '200':
          description: The result of the action.
          content:
            application/json:
              schema:
                anyOf:
                  - {title: import, $ref: '#/components/schemas/ImportReport'}
                  - {title: invite, $ref: '#/components/schemas/Invitation'}
                  - title: duplicateEmails
                    type: object
                    required: [result, truncated]
                    properties:
                      truncated: {type: boolean}
                      result:
                        type: array
                        items:
                          type: object
                          required: [email, users]
                          properties:
                            email: {type: string}
                            users:
                              type: array
                              items:
                                type: object
                                required: [username, active]
                                properties: {username: {type: string}, active: {type: boolean}, unverified: {type: boolean}, nameOnly: {type: boolean}}
                  - {title: idFromSession, $ref: '#/components/schemas/SessionUser'}
                  - {title: validateGoto, type: object, required: [successURL], properties: {successURL: {type: string}}}
            application/x-ndjson: {schema: {type: string}}
        '201':
          description: The user was created.
          headers: {Location: {description: Path of the new user., required: true, schema: {type: string}}}
          content: {application/json: {schema: {$ref: '#/components/schemas/User'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/users/{username}:
    parameters: [{$ref: '#/components/parameters/Realm'}, {name: username, in: path, required: true, schema: {type: string}}]
    get:
      tags: [Users]
      operationId: getUser
      summary: Get a user
      parameters: [{$ref: '#/components/parameters/Fields'}]
      responses:
        '200': {description: The user., content: {application/json: {schema: {$ref: '#/components/schemas/User'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
    put:
      tags: [Users]
      operationId: putUser
      summary: Create or change a user
      description: Attributes that the body omits stay unchanged.
      parameters:
        - {$ref: '#/components/parameters/IfMatch'}
        - {$ref: '#/components/parameters/IfNoneMatch'}
        - {$ref: '#/components/parameters/KeepSessions'}
        - {$ref: '#/components/parameters/RevokeSessions'}
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/UserInput'}}}}
      responses:
        '200': {description: The changed user., content: {application/json: {schema: {$ref: '#/components/schemas/User'}}}}
        '201': {description: The user was created., content: {application/json: {schema: {$ref: '#/components/schemas/User'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409': {$ref: '#/components/responses/Conflict'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
    patch:
      tags: [Users]
      operationId: patchUser
      summary: Change attributes of a user
      parameters: [{$ref: '#/components/parameters/IfMatch'}, {$ref: '#/components/parameters/KeepSessions'}, {$ref: '#/components/parameters/RevokeSessions'}]
      requestBody: {content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/PatchOperation'}}}}}
      responses:
        '200': {description: The changed user., content: {application/json: {schema: {$ref: '#/components/schemas/User'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      tags: [Users]
      operationId: deleteUser
      summary: Delete a user
      parameters: [{$ref: '#/components/parameters/IfMatch'}]
      responses:
        '200':
          description: The user was deleted.
          content:
            application/json:
              schema:
                type: object
                required: [_id, success]
                properties:
                  _id: {type: string}
                  _rev: {type: string}
                  success: {type: string, enum: ['true'], description: 'A string, as in PingAM.'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [Users]
      operationId: runUserAction
      summary: Change your password, revoke your other sessions, or invite or rename a user
      description: |
        - `changePassword`: Changes the password of the caller.
        - `logoutOthers`: Revokes all other sessions of the caller.
        - `invite`: Invites a user without a password or passkey to choose one, and replaces any earlier invitation. Requires the support role.
        - `rename`: Changes the name of a user, and revokes the user's sessions and tokens. Requires an administrator.
      parameters:
        - {name: _action, in: query, required: true, schema: {type: string, enum: [changePassword, logoutOthers, invite, rename]}}
        - {$ref: '#/components/parameters/KeepSessions'}
        - {$ref: '#/components/parameters/RevokeSessions'}
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                currentpassword: {type: string, description: Required for `changePassword`.}
                userpassword: {type: string, description: New password. Required for `changePassword`.}
                validForSeconds: {type: integer, description: 'For `invite`: the lifetime, from 1 minute to 90 days. The default is 7 days.'}
                goto: {type: string, description: 'For `invite`: the URL to open afterwards.'}
                locale: {type: string, description: 'For `invite`: the language of the email.'}
                returnLink: {type: boolean, description: 'For `invite`: returns the link instead of emailing it.'}
                requireEmail: {type: boolean, description: 'For `invite`: returns 409 instead of the link if no email can be sent. That action also honors `If-Match`.'}
                keepPending: {type: boolean, description: 'For `invite`: returns 412 if the user has a pending invitation, instead of replacing it.'}
                username: {type: string, description: New name. Required for `rename`.}
      responses:
        '200':
          description: The action succeeded. `invite` returns the invitation, and `rename` the renamed user.
          content: {application/json: {schema: {anyOf: [{$ref: '#/components/schemas/Empty'}, {$ref: '#/components/schemas/Invitation'}, {$ref: '#/components/schemas/User'}]}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/users/{username}/invitation:
    parameters: [{$ref: '#/components/parameters/Realm'}, {name: username, in: path, required: true, schema: {type: string}}]
    get:
      tags: [Users]
      operationId: getInvitation
      summary: Get a pending invitation
      responses:
        '200': {description: The invitation., content: {application/json: {schema: {$ref: '#/components/schemas/Invitation'}}}}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      tags: [Users]
      operationId: revokeInvitation
      summary: Revoke an invitation
      responses:
        '200': {description: The invitation was revoked., content: {application/json: {schema: {$ref: '#/components/schemas/Empty'}}}}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/groups:
    parameters:
      - {$ref: '#/components/parameters/Realm'}
    get:
      tags: [Groups]
      operationId: listGroups
      summary: List groups
      description: Returns at most 500 groups per page, sorted by name. Requires the reader role.
      parameters:
        - {$ref: '#/components/parameters/QueryFilter'}
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/PageCookie'}
        - {$ref: '#/components/parameters/Fields'}
      responses:
        '200':
          description: The groups.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Page', properties: {result: {items: {$ref: '#/components/schemas/Group'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [Groups]
      operationId: createGroup
      summary: Create a group
      description: Requires the administrator role.
      parameters:
        - {name: _action, in: query, required: true, schema: {type: string, enum: [create]}}
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/GroupInput'}}}}
      responses:
        '201': {description: The group was created., content: {application/json: {schema: {$ref: '#/components/schemas/Group'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/groups/{group}:
    parameters:
      - {$ref: '#/components/parameters/Realm'}
      - {name: group, in: path, required: true, schema: {type: string}}
    get:
      tags: [Groups]
      operationId: getGroup
      summary: Get a group
      description: Requires the reader role.
      parameters:
        - {$ref: '#/components/parameters/Fields'}
      responses:
        '200': {description: The group., content: {application/json: {schema: {$ref: '#/components/schemas/Group'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}
    put:
      tags: [Groups]
      operationId: putGroup
      summary: Create or change a group
      description: Fields that the body omits stay unchanged. Requires the administrator role.
      parameters:
        - {$ref: '#/components/parameters/IfMatch'}
        - {$ref: '#/components/parameters/IfNoneMatch'}
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/GroupInput'}}}}
      responses:
        '200': {description: The changed group., content: {application/json: {schema: {$ref: '#/components/schemas/Group'}}}}
        '201': {description: The group was created., content: {application/json: {schema: {$ref: '#/components/schemas/Group'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      tags: [Groups]
      operationId: deleteGroup
      summary: Delete a group and its memberships
      description: Requires the administrator role.
      parameters:
        - {$ref: '#/components/parameters/IfMatch'}
      responses:
        '200':
          description: The group was deleted.
          content:
            application/json:
              schema:
                type: object
                required: [_id, success]
                properties: {_id: {type: string}, _rev: {type: string}, success: {type: string, enum: ['true']}}
        '202': {description: The work has started. Repeat the request or wait for the server to finish., content: {application/json: {schema: {$ref: '#/components/schemas/Group'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [Groups]
      operationId: renameGroup
      summary: Rename a group
      description: Also updates the realm's settings, OAuth clients and identity providers that list the group. Requires the administrator role.
      parameters:
        - {name: _action, in: query, required: true, schema: {type: string, enum: [rename]}}
        - {$ref: '#/components/parameters/IfMatch'}
      requestBody: {content: {application/json: {schema: {type: object, required: [name], properties: {name: {type: string, description: The new name.}}}}}}
      responses:
        '200': {description: The renamed group., content: {application/json: {schema: {$ref: '#/components/schemas/Group'}}}}
        '202': {description: The work has started. Repeat the request or wait for the server to finish., content: {application/json: {schema: {$ref: '#/components/schemas/Group'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/groups/{group}/usage:
    parameters:
      - {$ref: '#/components/parameters/Realm'}
      - {name: group, in: path, required: true, schema: {type: string}}
    get:
      tags: [Groups]
      operationId: getGroupUsage
      summary: List what depends on a group
      description: Requires the reader role.
      responses:
        '200':
          description: The role, MFA requirement, OAuth clients and identity providers.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/GroupUsage'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/users/{username}/groups/usage:
    parameters:
      - {$ref: '#/components/parameters/Realm'}
      - {name: username, in: path, required: true, schema: {type: string}}
    get:
      tags: [Groups]
      operationId: getUserGroupUsage
      summary: List what depends on the groups of a user
      description: Requires the reader role.
      responses:
        '200':
          description: The role, MFA requirement, OAuth clients and identity providers.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/GroupUsage'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/groups/{group}/members:
    parameters:
      - {$ref: '#/components/parameters/Realm'}
      - {name: group, in: path, required: true, schema: {type: string}}
    get:
      tags: [Groups]
      operationId: listGroupMembers
      summary: List the members of a group
      description: Returns at most 500 members per page, sorted by name. The filter must be `true`. Requires the reader role.
      parameters:
        - {$ref: '#/components/parameters/QueryFilter'}
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/PageCookie'}
      responses:
        '200':
          description: The members.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Page', properties: {result: {items: {$ref: '#/components/schemas/Membership'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/groups/{group}/members/{username}:
    parameters:
      - {$ref: '#/components/parameters/Realm'}
      - {name: group, in: path, required: true, schema: {type: string}}
      - {name: username, in: path, required: true, schema: {type: string}}
    put:
      tags: [Groups]
      operationId: addGroupMember
      summary: Add a member
      description: Requires the administrator role.
      responses:
        '200': {description: The user is a member., content: {application/json: {schema: {$ref: '#/components/schemas/Success'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      tags: [Groups]
      operationId: removeGroupMember
      summary: Remove a member
      description: Requires the administrator role.
      responses:
        '200': {description: The user is not a member., content: {application/json: {schema: {$ref: '#/components/schemas/Success'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/users/{username}/groups:
    parameters:
      - {$ref: '#/components/parameters/Realm'}
      - {name: username, in: path, required: true, schema: {type: string}}
    get:
      tags: [Groups]
      operationId: listUserGroups
      summary: List the groups of a user
      description: Requires the reader role, except for your own groups.
      parameters:
        - {$ref: '#/components/parameters/QueryFilter'}
      responses:
        '200':
          description: The groups.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Page', properties: {result: {items: {$ref: '#/components/schemas/Membership'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [Groups]
      operationId: updateMemberships
      summary: Replace or change the groups of a user
      description: |
        Requires the administrator role.

        - `updateMemberships`: Replaces the user's groups. The groups must exist.
        - `changeMemberships`: Removes the user from the groups in `leave`, and adds the user to those in `join`, which are created if necessary.
      parameters:
        - {name: _action, in: query, required: true, schema: {type: string, enum: [updateMemberships, changeMemberships]}}
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
                - {title: updateMemberships, type: object, required: [groups], properties: {groups: {type: array, maxItems: 1000, items: {type: string}}}}
                - {title: changeMemberships, type: object, properties: {join: {type: array, items: {type: string}}, leave: {type: array, items: {type: string}}}}
      responses:
        '200': {description: The groups were changed., content: {application/json: {schema: {$ref: '#/components/schemas/Success'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/users/{username}/oauth2/applications:
    parameters: [{$ref: '#/components/parameters/Realm'}, {name: username, in: path, required: true, schema: {type: string}}]
    get:
      tags: [Users]
      operationId: listApplications
      summary: List applications with access
      parameters: [{$ref: '#/components/parameters/QueryFilter'}]
      responses:
        '200':
          description: The applications with access.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Page'
                properties: {result: {items: {$ref: '#/components/schemas/Application'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/users/{username}/oauth2/applications/{clientId}:
    parameters:
      - {$ref: '#/components/parameters/Realm'}
      - {name: username, in: path, required: true, schema: {type: string}}
      - {name: clientId, in: path, required: true, schema: {type: string}}
    delete:
      tags: [Users]
      operationId: revokeApplication
      summary: Revoke the access of an application
      responses:
        '200':
          description: The revoked application.
          content: {application/json: {schema: {$ref: '#/components/schemas/Application'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/users/{username}/access:
    parameters: [{$ref: '#/components/parameters/Realm'}, {name: username, in: path, required: true, schema: {type: string}}]
    get:
      tags: [Users]
      operationId: checkUserAccess
      summary: Check which applications a user can open
      parameters:
        - {name: application, in: query, description: "Part of an application's ID or name, or the URL of a page behind forward auth.", schema: {type: string}}
        - {name: method, in: query, description: The HTTP method for a URL., schema: {type: string, default: GET}}
        - {name: policySet, in: query, description: Checks a URL against this policy set instead of the applications on its host., schema: {type: string}}
      responses:
        '200':
          description: The access decisions for up to 10 applications.
          content: {application/json: {schema: {$ref: '#/components/schemas/AccessList'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/users/{username}/oauth2/claims:
    parameters: [{$ref: '#/components/parameters/Realm'}, {name: username, in: path, required: true, schema: {type: string}}]
    post:
      tags: [Users]
      operationId: previewClaims
      summary: Preview the claims that an OAuth client would get about a user
      description: It runs the realm's claims scripts, but issues no token. It requires the administrator role.
      parameters:
        - {name: _action, in: query, required: true, schema: {type: string, enum: [preview]}}
        - {name: client, in: query, required: true, description: The client ID., schema: {type: string}}
        - {name: scope, in: query, description: 'Scopes, separated by spaces. The default is all scopes of the client.', schema: {type: string}}
      responses:
        '200':
          description: The claims. A part that the client would not get is omitted.
          content:
            application/json:
              schema:
                type: object
                required: [allowed, scopes]
                properties:
                  allowed: {type: boolean, description: Whether the user can open the application.}
                  scopes: {type: [array, 'null'], items: {type: string}}
                  idToken: {type: object, additionalProperties: true}
                  userinfo: {type: object, additionalProperties: true}
                  accessToken: {type: object, additionalProperties: true}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/users/{username}/providers:
    parameters: [{$ref: '#/components/parameters/Realm'}, {name: username, in: path, required: true, schema: {type: string}}]
    get:
      tags: [Users]
      operationId: listLinkedProviders
      summary: List linked identity providers
      parameters: [{$ref: '#/components/parameters/QueryFilter'}]
      responses:
        '200':
          description: The linked identity providers.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Page'
                properties: {result: {items: {$ref: '#/components/schemas/LinkedProvider'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/users/{username}/providers/{name}:
    parameters:
      - {$ref: '#/components/parameters/Realm'}
      - {name: username, in: path, required: true, schema: {type: string}}
      - {name: name, in: path, required: true, description: Name of the identity provider., schema: {type: string}}
    delete:
      tags: [Users]
      operationId: unlinkProvider
      summary: Unlink an identity provider
      responses:
        '200':
          description: The unlinked identity provider.
          content: {application/json: {schema: {$ref: '#/components/schemas/LinkedProvider'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/users/{username}/devices/2fa/{kind}:
    parameters:
      - {$ref: '#/components/parameters/Realm'}
      - {name: username, in: path, required: true, schema: {type: string}}
      - name: kind
        in: path
        required: true
        description: '`oath` is an authenticator app (TOTP), `webauthn` a passkey, `push` a phone and `binding` a bound mobile app.'
        schema: {type: string, enum: [oath, webauthn, push, binding]}
    get:
      tags: [Users]
      operationId: listAuthenticators
      summary: List second factors
      parameters: [{$ref: '#/components/parameters/QueryFilter'}]
      responses:
        '200':
          description: The second factors.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Page'
                properties: {result: {items: {$ref: '#/components/schemas/Authenticator'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [Users]
      operationId: runAuthenticatorsAction
      summary: Opt out of a kind of second factor, or reset it
      description: |
        - `check`: Reports whether the user has opted out.
        - `skip`: Opts out if `value` is true, and opts in if it is false.
        - `reset`: Removes all devices of this kind.
      parameters: [{name: _action, in: query, required: true, schema: {type: string, enum: [check, skip, reset]}}]
      requestBody:
        content:
          application/json:
            schema: {type: object, description: For `skip`., required: [value], properties: {value: {type: boolean}}}
      responses:
        '200':
          description: The result of the action.
          content:
            application/json:
              schema:
                anyOf:
                  - {title: 'check, reset', $ref: '#/components/schemas/BooleanResult'}
                  - {title: skip, $ref: '#/components/schemas/Empty'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/users/{username}/devices/2fa/{kind}/{uuid}:
    parameters:
      - {$ref: '#/components/parameters/Realm'}
      - {name: username, in: path, required: true, schema: {type: string}}
      - name: kind
        in: path
        required: true
        description: '`oath` is an authenticator app (TOTP), `webauthn` a passkey, `push` a phone and `binding` a bound mobile app.'
        schema: {type: string, enum: [oath, webauthn, push, binding]}
      - {name: uuid, in: path, required: true, schema: {type: string}}
    get:
      tags: [Users]
      operationId: getAuthenticator
      summary: Get a second factor
      responses:
        '200':
          description: The second factor.
          content: {application/json: {schema: {$ref: '#/components/schemas/Authenticator'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
    put:
      tags: [Users]
      operationId: renameAuthenticator
      summary: Rename a second factor
      requestBody:
        content:
          application/json:
            schema: {type: object, required: [deviceName], properties: {deviceName: {type: string}}, additionalProperties: true}
      responses:
        '200':
          description: The renamed second factor.
          content: {application/json: {schema: {$ref: '#/components/schemas/Authenticator'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      tags: [Users]
      operationId: deleteAuthenticator
      summary: Remove a second factor
      parameters: [{$ref: '#/components/parameters/RevokeSessions'}]
      responses:
        '200':
          description: The removed second factor.
          content: {application/json: {schema: {$ref: '#/components/schemas/Authenticator'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [Users]
      operationId: createRecoveryCodes
      summary: Replace the recovery codes of the account
      parameters: [{name: _action, in: query, required: true, schema: {type: string, enum: [recoveryCodes]}}]
      responses:
        '200':
          description: The new codes. They are shown only once.
          content:
            application/json:
              schema: {type: object, required: [recoveryCodes], properties: {recoveryCodes: {type: array, items: {type: string}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/users/{username}/devices/profile:
    parameters: [{$ref: '#/components/parameters/Realm'}, {name: username, in: path, required: true, schema: {type: string}}]
    get:
      tags: [Users]
      operationId: listDeviceProfiles
      summary: List remembered devices
      parameters: [{$ref: '#/components/parameters/QueryFilter'}]
      responses:
        '200':
          description: The remembered devices.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Page'
                properties: {result: {items: {$ref: '#/components/schemas/DeviceProfile'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/users/{username}/devices/profile/{identifier}:
    parameters:
      - {$ref: '#/components/parameters/Realm'}
      - {name: username, in: path, required: true, schema: {type: string}}
      - {name: identifier, in: path, required: true, schema: {type: string}}
    get:
      tags: [Users]
      operationId: getDeviceProfile
      summary: Get a remembered device
      responses:
        '200':
          description: The remembered device.
          content: {application/json: {schema: {$ref: '#/components/schemas/DeviceProfile'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
    put:
      tags: [Users]
      operationId: renameDeviceProfile
      summary: Rename a remembered device
      requestBody:
        content:
          application/json:
            schema: {type: object, required: [alias], properties: {alias: {type: string}}, additionalProperties: true}
      responses:
        '200':
          description: The renamed remembered device.
          content: {application/json: {schema: {$ref: '#/components/schemas/DeviceProfile'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      tags: [Users]
      operationId: deleteDeviceProfile
      summary: Remove a remembered device
      parameters: [{$ref: '#/components/parameters/RevokeSessions'}]
      responses:
        '200':
          description: The removed remembered device.
          content: {application/json: {schema: {$ref: '#/components/schemas/DeviceProfile'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}

  /oauth2/realms/{realm}/.well-known/openid-configuration:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [OAuth 2.0 and OpenID Connect]
      operationId: getDiscovery
      summary: Get the discovery document
      security: []
      responses:
        '200': {description: The metadata., content: {application/json: {schema: {$ref: '#/components/schemas/Discovery'}}}}
        '404': {$ref: '#/components/responses/NoProvider'}
        default: {$ref: '#/components/responses/OAuthError'}

  /oauth2/realms/{realm}/.well-known/oauth-authorization-server:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [OAuth 2.0 and OpenID Connect]
      operationId: getAuthorizationServerMetadata
      summary: Get the authorization server metadata (RFC 8414)
      description: >-
        The response equals the discovery document. Both are also served at the root of the host, followed by
        the issuer's path, as in `/.well-known/oauth-authorization-server/am/oauth2/alpha`.
      security: []
      responses:
        '200': {description: The metadata., content: {application/json: {schema: {$ref: '#/components/schemas/Discovery'}}}}
        '404': {$ref: '#/components/responses/NoProvider'}
        default: {$ref: '#/components/responses/OAuthError'}

  /oauth2/realms/{realm}/register:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    post:
      tags: [OAuth 2.0 and OpenID Connect]
      operationId: registerClient
      summary: Register a client (RFC 7591)
      description: >-
        Unless the realm has `allowDynamicRegistration`, the request needs a service's bearer token with the
        scope `dynamic_client_registration`. Unknown fields, and grant types and scopes that the client may not
        have, are dropped.
      security: []
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/ClientMetadata'}}}
      responses:
        '201': {description: The registered client., content: {application/json: {schema: {$ref: '#/components/schemas/ClientMetadata'}}}}
        '400': {$ref: '#/components/responses/OAuthError'}
        '401': {$ref: '#/components/responses/OAuthError'}
        '404': {$ref: '#/components/responses/NoProvider'}
        '429': {$ref: '#/components/responses/OAuthError'}
        default: {$ref: '#/components/responses/OAuthError'}

  /oauth2/realms/{realm}/connect/jwk_uri:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [OAuth 2.0 and OpenID Connect]
      operationId: getJWKS
      summary: Get the public signing keys (JWKS)
      security: []
      responses:
        '200':
          description: The key set.
          content:
            application/json:
              schema:
                type: object
                required: [keys]
                properties: {keys: {type: array, items: {$ref: '#/components/schemas/JSONWebKey'}}}
        '404': {$ref: '#/components/responses/NoProvider'}
        default: {$ref: '#/components/responses/OAuthError'}

  /oauth2/realms/{realm}/authorize:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [OAuth 2.0 and OpenID Connect]
      operationId: authorize
      summary: Start the authorization code flow
      security: [{}, {sessionCookie: []}]
      parameters:
        - {name: client_id, in: query, required: true, schema: {type: string}}
        - {name: response_type, in: query, required: true, schema: {type: string, enum: [code]}}
        - {name: redirect_uri, in: query, schema: {type: string}}
        - {name: scope, in: query, schema: {type: string}}
        - {name: state, in: query, schema: {type: string}}
        - {name: nonce, in: query, schema: {type: string}}
        - {name: code_challenge, in: query, description: PKCE challenge., schema: {type: string}}
        - {name: code_challenge_method, in: query, schema: {type: string, enum: [S256]}}
        - {name: resource, in: query, description: API for which the access token is requested (RFC 8707). Repeatable., schema: {type: string}}
        - {name: response_mode, in: query, schema: {type: string, enum: [query, form_post]}}
        - {name: prompt, in: query, schema: {type: string}}
        - {name: max_age, in: query, schema: {type: integer}}
        - {name: acr_values, in: query, schema: {type: string}}
        - {name: service, in: query, description: Journey name., schema: {type: string}}
        - {name: id_token_hint, in: query, schema: {type: string}}
        - {name: login_hint, in: query, schema: {type: string}}
        - {name: ui_locales, in: query, schema: {type: string}}
      responses:
        '200':
          description: The consent page, or the form for `response_mode=form_post`.
          content: {text/html: {schema: {type: string}}}
        '302':
          description: Redirect to the login page, or to the redirect URI with `code` or `error`.
          headers: {Location: {description: Target URL., required: true, schema: {type: string}}}
        '400':
          description: An error page, if the client or the redirect URI is invalid.
          content: {text/html: {schema: {type: string}}}
    post:
      tags: [OAuth 2.0 and OpenID Connect]
      operationId: authorizeByForm
      summary: Start the authorization code flow, or submit consent
      security: [{}, {sessionCookie: []}]
      requestBody:
        content:
          application/x-www-form-urlencoded:
            schema:
              type: object
              required: [client_id, response_type]
              properties:
                client_id: {type: string}
                response_type: {type: string, enum: [code]}
                redirect_uri: {type: string}
                scope: {type: string}
                state: {type: string}
                nonce: {type: string}
                code_challenge: {type: string, description: PKCE challenge.}
                code_challenge_method: {type: string, enum: [S256]}
                resource: {type: string, description: API for which the access token is requested (RFC 8707). Repeatable.}
                response_mode: {type: string, enum: [query, form_post]}
                prompt: {type: string}
                max_age: {type: integer}
                acr_values: {type: string}
                service: {type: string, description: Journey name.}
                id_token_hint: {type: string}
                login_hint: {type: string}
                ui_locales: {type: string}
                decision: {type: string, enum: [allow, deny], description: Consent decision.}
                csrf: {type: string, description: The session token. Required with `decision`.}
      responses:
        '200':
          description: The consent page, or the form for `response_mode=form_post`.
          content: {text/html: {schema: {type: string}}}
        '303':
          description: Redirect to the login page, or to the redirect URI with `code` or `error`.
          headers: {Location: {description: Target URL., required: true, schema: {type: string}}}
        '400':
          description: An error page, if the client or the redirect URI is invalid.
          content: {text/html: {schema: {type: string}}}

  /oauth2/realms/{realm}/access_token:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    post:
      tags: [OAuth 2.0 and OpenID Connect]
      operationId: createTokens
      summary: Get tokens
      security: [{clientSecret: []}, {}]
      requestBody:
        content:
          application/x-www-form-urlencoded:
            schema:
              type: object
              required: [grant_type]
              properties:
                grant_type: {type: string, enum: [authorization_code, refresh_token, client_credentials, password, 'urn:ietf:params:oauth:grant-type:device_code']}
                username: {type: string}
                password: {type: string}
                auth_chain: {type: string, description: The journey of a password grant.}
                acr_values: {type: string, description: 'For a password grant, as in an authorization request.'}
                code: {type: string}
                device_code: {type: string}
                redirect_uri: {type: string}
                code_verifier: {type: string}
                resource: {type: string, description: API for which the access token is requested (RFC 8707). Repeatable.}
                refresh_token: {type: string}
                scope: {type: string}
                client_id: {type: string}
                client_secret: {type: string, description: Instead of HTTP Basic authentication.}
                client_assertion: {type: string, description: For `private_key_jwt`.}
                client_assertion_type: {type: string}
      responses:
        '200': {description: The tokens., content: {application/json: {schema: {$ref: '#/components/schemas/Tokens'}}}}
        '400': {$ref: '#/components/responses/OAuthError'}
        '401': {$ref: '#/components/responses/OAuthError'}
        '404': {$ref: '#/components/responses/NoProvider'}
        default: {$ref: '#/components/responses/OAuthError'}

  /oauth2/realms/{realm}/device/code:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    post:
      tags: [OAuth 2.0 and OpenID Connect]
      operationId: startDeviceFlow
      summary: Start the device flow
      security: [{clientSecret: []}, {}]
      requestBody:
        content:
          application/x-www-form-urlencoded:
            schema:
              type: object
              properties:
                scope: {type: string}
                resource: {type: string, description: API for which the access token is requested (RFC 8707). Repeatable.}
                nonce: {type: string}
                acr_values: {type: string}
                max_age: {type: integer}
                prompt: {type: string}
                code_challenge: {type: string, description: PKCE challenge.}
                code_challenge_method: {type: string, enum: [S256]}
                client_id: {type: string}
                client_secret: {type: string, description: Instead of HTTP Basic authentication.}
                client_assertion: {type: string, description: For `private_key_jwt`.}
                client_assertion_type: {type: string}
      responses:
        '200':
          description: The codes, and the page at which the user approves the device.
          content:
            application/json:
              schema:
                type: object
                required: [device_code, user_code, verification_uri, verification_uri_complete, expires_in]
                properties:
                  device_code: {type: string}
                  user_code: {type: string}
                  verification_uri: {type: string}
                  verification_uri_complete: {type: string}
                  verification_url: {type: string, description: The same as `verification_uri`.}
                  expires_in: {type: integer}
                  interval: {type: integer, description: Seconds between two polls.}
        '400': {$ref: '#/components/responses/OAuthError'}
        '401': {$ref: '#/components/responses/OAuthError'}
        '404': {$ref: '#/components/responses/NoProvider'}
        '429': {$ref: '#/components/responses/OAuthError'}
        default: {$ref: '#/components/responses/OAuthError'}

  /oauth2/realms/{realm}/device/user:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [OAuth 2.0 and OpenID Connect]
      operationId: showDeviceRequest
      summary: Enter a device's user code
      security: [{}, {sessionCookie: []}]
      parameters:
        - {name: user_code, in: query, schema: {type: string}}
      responses:
        '200':
          description: The form for the user code, the confirmation page, or the result.
          content: {text/html: {schema: {type: string}}}
        '302':
          description: Redirect to the login page.
          headers: {Location: {description: Target URL., required: true, schema: {type: string}}}
        '400':
          description: An error page, if the user code is wrong or has expired, or the request is invalid.
          content: {text/html: {schema: {type: string}}}
        '403':
          description: An error page, if the user may not use the client.
          content: {text/html: {schema: {type: string}}}
        '429':
          description: An error page, after too many wrong user codes.
          content: {text/html: {schema: {type: string}}}
    post:
      tags: [OAuth 2.0 and OpenID Connect]
      operationId: decideDeviceRequest
      summary: Approve or deny a device
      security: [{}, {sessionCookie: []}]
      requestBody:
        content:
          application/x-www-form-urlencoded:
            schema:
              type: object
              required: [user_code]
              properties:
                user_code: {type: string}
                decision: {type: string, enum: [allow, deny]}
                csrf: {type: string, description: The session token. Required with `decision`.}
      responses:
        '200':
          description: The form for the user code, the confirmation page, or the result.
          content: {text/html: {schema: {type: string}}}
        '303':
          description: Redirect to the login page.
          headers: {Location: {description: Target URL., required: true, schema: {type: string}}}
        '400':
          description: An error page, if the user code is wrong or has expired, or the request is invalid.
          content: {text/html: {schema: {type: string}}}
        '403':
          description: An error page, if the user may not use the client.
          content: {text/html: {schema: {type: string}}}
        '429':
          description: An error page, after too many wrong user codes.
          content: {text/html: {schema: {type: string}}}

  /oauth2/realms/{realm}/userinfo:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [OAuth 2.0 and OpenID Connect]
      operationId: getUserInfo
      summary: Get claims about the user
      security: [{accessToken: []}]
      responses:
        '200': {description: The claims., content: {application/json: {schema: {$ref: '#/components/schemas/Claims'}}}}
        '401': {$ref: '#/components/responses/OAuthError'}
        '403': {$ref: '#/components/responses/OAuthError'}
        '404': {$ref: '#/components/responses/NoProvider'}
        default: {$ref: '#/components/responses/OAuthError'}
    post:
      tags: [OAuth 2.0 and OpenID Connect]
      operationId: postUserInfo
      summary: Get claims about the user
      security: [{accessToken: []}]
      responses:
        '200': {description: The claims., content: {application/json: {schema: {$ref: '#/components/schemas/Claims'}}}}
        '401': {$ref: '#/components/responses/OAuthError'}
        '403': {$ref: '#/components/responses/OAuthError'}
        '404': {$ref: '#/components/responses/NoProvider'}
        default: {$ref: '#/components/responses/OAuthError'}

  /oauth2/realms/{realm}/introspect:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    post:
      tags: [OAuth 2.0 and OpenID Connect]
      operationId: introspectToken
      summary: Introspect an access token
      description: Requires a confidential client. To introspect tokens of other clients, the client needs the scope `am-introspect-all-tokens`.
      security: [{clientSecret: []}, {}]
      requestBody:
        content:
          application/x-www-form-urlencoded:
            schema:
              type: object
              required: [token]
              properties:
                token: {type: string}
                client_id: {type: string}
                client_secret: {type: string, description: Instead of HTTP Basic authentication.}
                client_assertion: {type: string, description: For `private_key_jwt`.}
                client_assertion_type: {type: string}
      responses:
        '200':
          description: The state of the token.
          content: {application/json: {schema: {$ref: '#/components/schemas/Introspection'}}}
        '400': {$ref: '#/components/responses/OAuthError'}
        '401': {$ref: '#/components/responses/OAuthError'}
        '404': {$ref: '#/components/responses/NoProvider'}
        default: {$ref: '#/components/responses/OAuthError'}

  /oauth2/realms/{realm}/token/revoke:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    post:
      tags: [OAuth 2.0 and OpenID Connect]
      operationId: revokeToken
      summary: Revoke a token
      description: Revoking a refresh token also revokes all other tokens of its grant.
      security: [{clientSecret: []}, {}]
      requestBody:
        content:
          application/x-www-form-urlencoded:
            schema:
              type: object
              required: [token]
              properties:
                token: {type: string}
                client_id: {type: string}
                client_secret: {type: string, description: Instead of HTTP Basic authentication.}
                client_assertion: {type: string, description: For `private_key_jwt`.}
                client_assertion_type: {type: string}
      responses:
        '200':
          description: The token is revoked or was unknown.
          content: {application/json: {schema: {$ref: '#/components/schemas/Empty'}}}
        '400': {$ref: '#/components/responses/OAuthError'}
        '401': {$ref: '#/components/responses/OAuthError'}
        '404': {$ref: '#/components/responses/NoProvider'}
        default: {$ref: '#/components/responses/OAuthError'}

  /oauth2/realms/{realm}/tokeninfo:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [OAuth 2.0 and OpenID Connect]
      operationId: getTokenInfo
      summary: Get information about an access token (legacy)
      security: [{accessToken: []}, {}]
      parameters: [{name: access_token, in: query, description: Instead of the `Authorization` header., schema: {type: string}}]
      responses:
        '200': {description: The token., content: {application/json: {schema: {$ref: '#/components/schemas/TokenInfo'}}}}
        '401': {$ref: '#/components/responses/OAuthError'}
        '404': {$ref: '#/components/responses/NoProvider'}
        default: {$ref: '#/components/responses/OAuthError'}

  /oauth2/realms/{realm}/idtokeninfo:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    post:
      tags: [OAuth 2.0 and OpenID Connect]
      operationId: validateIDToken
      summary: Validate an ID token
      security: [{clientSecret: []}, {}]
      requestBody:
        content:
          application/x-www-form-urlencoded:
            schema:
              type: object
              required: [id_token]
              properties:
                id_token: {type: string}
                client_id: {type: string}
                client_secret: {type: string, description: Instead of HTTP Basic authentication.}
                client_assertion: {type: string, description: For `private_key_jwt`.}
                client_assertion_type: {type: string}
      responses:
        '200':
          description: The claims of the token.
          content: {application/json: {schema: {$ref: '#/components/schemas/Claims'}}}
        '400': {$ref: '#/components/responses/OAuthError'}
        '401': {$ref: '#/components/responses/OAuthError'}
        '404': {$ref: '#/components/responses/NoProvider'}
        default: {$ref: '#/components/responses/OAuthError'}

  /oauth2/realms/{realm}/connect/endSession:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [OAuth 2.0 and OpenID Connect]
      operationId: endSession
      summary: Log out (RP-initiated logout)
      security: []
      parameters:
        - {name: id_token_hint, in: query, description: 'Required, except in a browser.', schema: {type: string}}
        - {name: client_id, in: query, schema: {type: string}}
        - {name: post_logout_redirect_uri, in: query, schema: {type: string}}
        - {name: state, in: query, schema: {type: string}}
      responses:
        '204': {description: The session was revoked.}
        '302':
          description: Redirect to `post_logout_redirect_uri` or to the logout page.
          headers: {Location: {description: Target URL., required: true, schema: {type: string}}}
        '400':
          description: The request is invalid. Browsers get an error page.
          content: {application/json: {schema: {$ref: '#/components/schemas/OAuthError'}}, text/html: {schema: {type: string}}}
        '404': {$ref: '#/components/responses/NoProvider'}
        default: {$ref: '#/components/responses/OAuthError'}
    post:
      tags: [OAuth 2.0 and OpenID Connect]
      operationId: endSessionByForm
      summary: Log out (RP-initiated logout)
      security: []
      requestBody:
        content:
          application/x-www-form-urlencoded:
            schema:
              type: object
              properties:
                id_token_hint: {type: string, description: 'Required, except in a browser.'}
                client_id: {type: string}
                post_logout_redirect_uri: {type: string}
                state: {type: string}
      responses:
        '204': {description: The session was revoked.}
        '303':
          description: Redirect to `post_logout_redirect_uri` or to the logout page.
          headers: {Location: {description: Target URL., required: true, schema: {type: string}}}
        '400':
          description: The request is invalid. Browsers get an error page.
          content: {application/json: {schema: {$ref: '#/components/schemas/OAuthError'}}, text/html: {schema: {type: string}}}
        '404': {$ref: '#/components/responses/NoProvider'}
        default: {$ref: '#/components/responses/OAuthError'}

  /forward-auth:
    get:
      tags: [Forward auth]
      operationId: forwardAuth
      summary: Authenticate a request for Traefik, Caddy, HAProxy or Apache
      security: [{sessionHeader: []}, {sessionCookie: []}]
      parameters:
        - {name: realm, in: query, description: 'Accept only sessions of this realm, such as `/`.', schema: {type: string}}
        - {name: application, in: query, description: 'A stored application of `realm`, whose rules apply.', schema: {type: string}}
        - {name: policySet, in: query, description: 'A policy set of `realm` that must allow the request.', schema: {type: string}}
        - {name: allowAmbiguousPaths, in: query, description: Accept paths such as /a%2Fb despite rules or a policy set., schema: {type: string, enum: ['true']}}
        - {name: acr, in: query, description: Required authentication level or journey name., schema: {type: string}}
        - {name: X-Forwarded-Method, in: header, schema: {type: string}}
        - {name: X-Forwarded-Proto, in: header, schema: {type: string}}
        - {name: X-Forwarded-Host, in: header, schema: {type: string}}
        - {name: X-Forwarded-Uri, in: header, schema: {type: string}}
      responses:
        '200':
          description: The session is valid.
          headers:
            Remote-User: {description: User name., required: true, schema: {type: string}}
            Remote-Realm: {description: Realm of the user., required: true, schema: {type: string}}
        '302':
          description: A browser has no valid session.
          headers: {Location: {description: Login page., required: true, schema: {type: string}}}
        '401':
          description: The request has no valid session.
          headers: {Location: {description: Login page., required: true, schema: {type: string}}}
        '403': {description: The session cookie does not cover the host of the application.}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Error'}

  /forward-auth/nginx:
    get:
      tags: [Forward auth]
      operationId: forwardAuthNginx
      summary: Authenticate a request for nginx
      security: [{sessionHeader: []}, {sessionCookie: []}]
      parameters:
        - {name: realm, in: query, description: 'Accept only sessions of this realm, such as `/`.', schema: {type: string}}
        - {name: application, in: query, description: 'A stored application of `realm`, whose rules apply.', schema: {type: string}}
        - {name: policySet, in: query, description: 'A policy set of `realm` that must allow the request.', schema: {type: string}}
        - {name: allowAmbiguousPaths, in: query, description: Accept paths such as /a%2Fb despite rules or a policy set., schema: {type: string, enum: ['true']}}
        - {name: acr, in: query, description: Required authentication level or journey name., schema: {type: string}}
        - {name: X-Original-URL, in: header, schema: {type: string}}
        - {name: X-Original-Method, in: header, schema: {type: string}}
      responses:
        '200':
          description: The session is valid.
          headers:
            Remote-User: {description: User name., required: true, schema: {type: string}}
            Remote-Realm: {description: Realm of the user., required: true, schema: {type: string}}
        '401':
          description: The request has no valid session.
          headers: {Location: {description: Login page., required: true, schema: {type: string}}}
        '403': {description: The session cookie does not cover the host of the application.}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Error'}

  /forward-auth/envoy/{path}:
    parameters:
      - name: path
        in: path
        required: true
        description: Path of the original request. It can contain slashes.
        schema: {type: string}
    get:
      tags: [Forward auth]
      operationId: forwardAuthEnvoy
      summary: Authenticate a request for Envoy
      description: 'The query belongs to the application, so put requirements in the path: `/forward-auth/envoy;realm=root;acr=2/...`.'
      security: [{sessionHeader: []}, {sessionCookie: []}]
      parameters: [{name: X-Forwarded-Proto, in: header, schema: {type: string}}]
      responses:
        '200':
          description: The session is valid.
          headers:
            Remote-User: {description: User name., required: true, schema: {type: string}}
            Remote-Realm: {description: Realm of the user., required: true, schema: {type: string}}
        '302':
          description: A browser has no valid session.
          headers: {Location: {description: Login page., required: true, schema: {type: string}}}
        '401':
          description: The request has no valid session.
          headers: {Location: {description: Login page., required: true, schema: {type: string}}}
        '403': {description: The session cookie does not cover the host of the application.}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Error'}

  /json/global-config/realms:
    get:
      tags: [Realms]
      operationId: listRealms
      summary: List realms
      parameters: [{$ref: '#/components/parameters/QueryFilter'}]
      responses:
        '200':
          description: The realms.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Page', properties: {result: {items: {$ref: '#/components/schemas/Realm'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [Realms]
      operationId: createRealm
      summary: Create a realm
      parameters:
        - {name: _action, in: query, required: true, schema: {type: string, enum: [create]}}
        - {name: defaultJourney, in: query, description: Adds the built-in journey Login in the same transaction., schema: {type: boolean}}
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Realm'}}}}
      responses:
        '201':
          description: The realm was created.
          headers: {Location: {description: Path of the new resource., required: true, schema: {type: string}}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Realm'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}

  /json/global-config/realms/{id}/contents:
    parameters:
      - {name: id, in: path, required: true, description: The realm path in base64url., schema: {type: string}}
    get:
      tags: [Realms]
      operationId: getRealmContents
      summary: Count what deleting a realm would delete
      responses:
        '200':
          description: The realm's contents.
          content:
            application/json:
              schema:
                type: object
                required: [users, moreUsers, documents, subrealms]
                properties:
                  users: {type: integer, description: 'The number of users in the embedded store, up to 1,000.'}
                  moreUsers: {type: boolean}
                  documents: {type: object, additionalProperties: {type: integer}, description: The number of configuration objects by kind.}
                  subrealms: {type: array, items: {type: string}}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}

  /json/global-config/realms/{id}:
    parameters:
      - name: id
        in: path
        required: true
        description: The realm path in base64url, such as `L2FscGhh` for `/alpha`.
        schema: {type: string}
    get:
      tags: [Realms]
      operationId: getRealm
      summary: Get a realm
      responses:
        '200': {description: The realm., content: {application/json: {schema: {$ref: '#/components/schemas/Realm'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
    put:
      tags: [Realms]
      operationId: putRealm
      summary: Change the aliases of a realm
      parameters: [{$ref: '#/components/parameters/IfMatch'}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Realm'}}}}
      responses:
        '200': {description: The changed realm., content: {application/json: {schema: {$ref: '#/components/schemas/Realm'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      tags: [Realms]
      operationId: deleteRealm
      summary: Delete a realm with its users and configuration
      description: >-
        The realm stops admitting logins at once, and the cluster finishes the deletion in the background. If that outlasts the
        request, the response is 503 with the detail `"state": "deleting"`. Repeat the request until it returns 200 or 404.
      parameters: [{$ref: '#/components/parameters/IfMatch'}]
      responses:
        '200': {description: The deleted realm., content: {application/json: {schema: {$ref: '#/components/schemas/Realm'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/authentication:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [Settings]
      operationId: getRealmAuthentication
      summary: Get the realm's authentication settings
      responses:
        '200':
          description: The settings, including defaults.
          content: {application/json: {schema: {$ref: '#/components/schemas/Settings'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}
    put:
      tags: [Settings]
      operationId: putRealmAuthentication
      summary: Replace the realm's authentication settings
      description: Settings that the body omits return to their inherited values.
      parameters: [{$ref: '#/components/parameters/IfMatch'}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Settings'}}}}
      responses:
        '200':
          description: The settings, including defaults.
          content: {application/json: {schema: {$ref: '#/components/schemas/Settings'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
    patch:
      tags: [Settings]
      operationId: patchRealmAuthentication
      summary: Change the realm's authentication settings
      description: The body is a JSON merge patch (RFC 7396).
      parameters: [{$ref: '#/components/parameters/IfMatch'}, {$ref: '#/components/parameters/KeepAccess'}]
      requestBody: {content: {application/json: {schema: {type: object}}}}
      responses:
        '200':
          description: The settings, including defaults.
          content: {application/json: {schema: {$ref: '#/components/schemas/Settings'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '422': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      tags: [Settings]
      operationId: resetRealmAuthentication
      summary: Reset the realm's authentication settings
      parameters: [{$ref: '#/components/parameters/IfMatch'}]
      responses:
        '200':
          description: The settings, including defaults.
          content: {application/json: {schema: {$ref: '#/components/schemas/Settings'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/services:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    post:
      tags: [Settings]
      operationId: listRealmServices
      summary: List the realm's services
      parameters: [{name: _action, in: query, required: true, schema: {type: string, enum: [nextdescendents]}}]
      responses:
        '200':
          description: The settings of each service.
          content:
            application/json:
              schema:
                type: object
                required: [result]
                properties: {result: {type: array, items: {$ref: '#/components/schemas/Settings'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/services/{service}:
    parameters:
      - {$ref: '#/components/parameters/Realm'}
      - name: service
        in: path
        required: true
        schema: {type: string, enum: [session, amSessionPropertyWhitelist, validation, sojourn]}
    get:
      tags: [Settings]
      operationId: getRealmService
      summary: Get the realm's settings of a service
      responses:
        '200':
          description: The settings, including defaults.
          content: {application/json: {schema: {$ref: '#/components/schemas/Settings'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}
    put:
      tags: [Settings]
      operationId: putRealmService
      summary: Replace the realm's settings of a service
      description: Settings that the body omits return to their inherited values.
      parameters: [{$ref: '#/components/parameters/IfMatch'}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Settings'}}}}
      responses:
        '200':
          description: The settings, including defaults.
          content: {application/json: {schema: {$ref: '#/components/schemas/Settings'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
    patch:
      tags: [Settings]
      operationId: patchRealmService
      summary: Change the realm's settings of a service
      description: The body is a JSON merge patch (RFC 7396).
      parameters: [{$ref: '#/components/parameters/IfMatch'}, {$ref: '#/components/parameters/KeepAccess'}]
      requestBody: {content: {application/json: {schema: {type: object}}}}
      responses:
        '200':
          description: The settings, including defaults.
          content: {application/json: {schema: {$ref: '#/components/schemas/Settings'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '422': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      tags: [Settings]
      operationId: resetRealmService
      summary: Reset the realm's settings of a service
      parameters: [{$ref: '#/components/parameters/IfMatch'}]
      responses:
        '200':
          description: The settings, including defaults.
          content: {application/json: {schema: {$ref: '#/components/schemas/Settings'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [Settings]
      operationId: listRealmServiceChildren
      summary: List the child resources of a service
      parameters: [{name: _action, in: query, required: true, schema: {type: string, enum: [nextdescendents]}}]
      responses:
        '200':
          description: An empty list, for PingAM tools.
          content:
            application/json:
              schema:
                type: object
                required: [result]
                properties:
                  result:
                    type: array
                    items: {type: [string, number, boolean, array, object, 'null']}
                    description: Always empty.
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/services/oauth-oidc:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [Settings]
      operationId: getOpenIDProvider
      summary: Get the realm's OpenID provider settings
      responses:
        '200':
          description: The settings, including defaults.
          content: {application/json: {schema: {$ref: '#/components/schemas/Settings'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
    put:
      tags: [Settings]
      operationId: putOpenIDProvider
      summary: Replace the realm's OpenID provider settings
      description: Settings that the body omits return to their inherited values.
      parameters: [{$ref: '#/components/parameters/IfMatch'}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Settings'}}}}
      responses:
        '200':
          description: The settings, including defaults.
          content: {application/json: {schema: {$ref: '#/components/schemas/Settings'}}}
        '201':
          description: The settings were created.
          content: {application/json: {schema: {$ref: '#/components/schemas/Settings'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
    patch:
      tags: [Settings]
      operationId: patchOpenIDProvider
      summary: Change the realm's OpenID provider settings
      description: The body is a JSON merge patch (RFC 7396).
      parameters: [{$ref: '#/components/parameters/IfMatch'}, {$ref: '#/components/parameters/KeepAccess'}]
      requestBody: {content: {application/json: {schema: {type: object}}}}
      responses:
        '200':
          description: The settings, including defaults.
          content: {application/json: {schema: {$ref: '#/components/schemas/Settings'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '422': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      tags: [Settings]
      operationId: deleteOpenIDProvider
      summary: Delete the realm's OpenID provider settings
      parameters: [{$ref: '#/components/parameters/IfMatch'}]
      responses:
        '200':
          description: The settings, including defaults.
          content: {application/json: {schema: {$ref: '#/components/schemas/Settings'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [Settings]
      operationId: runOpenIDProviderAction
      summary: Enable OpenID Connect
      description: |
        - `create`: Creates the OpenID provider settings.
        - `nextdescendents`: Lists the child resources.
      parameters: [{name: _action, in: query, required: true, schema: {type: string, enum: [create, nextdescendents]}}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Settings'}}}}
      responses:
        '200':
          description: An empty list, for PingAM tools.
          content:
            application/json:
              schema:
                type: object
                required: [result]
                properties:
                  result:
                    type: array
                    items: {type: [string, number, boolean, array, object, 'null']}
                    description: Always empty.
        '201':
          description: The settings were created.
          content: {application/json: {schema: {$ref: '#/components/schemas/Settings'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/sojourn/registrations:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [OAuth 2.0 and OpenID Connect]
      operationId: listRegistrations
      summary: List the clients that registered themselves
      parameters: [{$ref: '#/components/parameters/QueryFilter'}]
      responses:
        '200':
          description: The clients.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Page'
                properties: {result: {items: {$ref: '#/components/schemas/Registration'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/sojourn/registrations/{clientId}:
    parameters:
      - {$ref: '#/components/parameters/Realm'}
      - {name: clientId, in: path, required: true, description: The client ID., schema: {type: string}}
    delete:
      tags: [OAuth 2.0 and OpenID Connect]
      operationId: deleteRegistration
      summary: Delete a client that registered itself
      responses:
        '200': {description: The deleted client., content: {application/json: {schema: {$ref: '#/components/schemas/Registration'}}}}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/sojourn/settings:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [Settings]
      operationId: listEffectiveSettings
      summary: List effective settings
      parameters: [{$ref: '#/components/parameters/QueryFilter'}]
      responses:
        '200':
          description: The effective settings.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Page'
                properties: {result: {items: {$ref: '#/components/schemas/EffectiveSetting'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/sojourn/changes:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [Settings]
      operationId: listConfigChanges
      summary: List configuration changes
      description: Lists the changes in the realm and its sub-realms, newest first. Secrets are withheld.
      parameters:
        - name: kind
          in: query
          schema: {type: string, enum: [realm, settings, global, client, identityProvider, tree, node, script, emailTemplate, webhook, group, role, backup]}
        - {name: object, in: query, description: A part of an object's ID or name., schema: {type: string}}
        - {name: author, in: query, description: 'A username, or `operator`.', schema: {type: string}}
        - {name: via, in: query, schema: {type: string, enum: [console, cli, rest, files, login, server]}}
        - {name: since, in: query, schema: {type: string, format: date-time}}
        - {name: until, in: query, schema: {type: string, format: date-time}}
        - {name: id, in: query, description: Selects one change., schema: {type: string}}
        - {name: _pageSize, in: query, description: 'At most 500. A page of large changes can be shorter.', schema: {type: integer, minimum: 1, default: 50}}
        - {name: _pagedResultsCookie, in: query, description: The `pagedResultsCookie` of the previous page., schema: {type: string}}
      responses:
        '200':
          description: A page of changes.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Page'
                properties: {result: {items: {$ref: '#/components/schemas/ConfigChange'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/sojourn/configuration:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [Settings]
      operationId: exportConfiguration
      summary: Export the configuration of a realm and its sub-realms
      description: The top-level realm's export also has the global settings.
      parameters:
        - {name: includeSecrets, in: query, schema: {type: boolean}, description: Includes the secrets of journey nodes and webhooks. It requires a recent login.}
      responses:
        '200':
          description: The configuration at one moment.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Configuration'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [Settings]
      operationId: applyConfiguration
      summary: Apply a configuration to a realm and its sub-realms
      description: Stores the documents that differ in one transaction, which requires a recent login. Only a request to the top-level realm can create realms, or change aliases or global settings.
      parameters:
        - {name: _action, in: query, required: true, schema: {type: string, enum: [apply]}}
        - {name: dryRun, in: query, schema: {type: boolean}, description: Only computes the outcome.}
        - {name: keepAccess, in: query, schema: {type: boolean}, description: Refuses a change that would lock administrators out.}
        - {name: prune, in: query, schema: {type: boolean}, description: 'Deletes the documents that are left over, except for realms and groups.'}
        - {name: tryLogins, in: query, schema: {type: boolean}, description: Makes a dry run try the default login of each realm in `realms` in the sandbox.}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Configuration'}
      responses:
        '200':
          description: The differences.
          content:
            application/json:
              schema:
                type: object
                required: [changes, leftOver, warnings, refused]
                properties:
                  changes:
                    type: array
                    items:
                      type: object
                      required: [realm, objects]
                      properties:
                        realm: {type: string}
                        objects: {$ref: '#/components/schemas/ChangedObjects'}
                  leftOver: {$ref: '#/components/schemas/Remarks'}
                  warnings: {$ref: '#/components/schemas/Remarks'}
                  refused: {$ref: '#/components/schemas/Remarks'}
                  logins:
                    type: array
                    items:
                      type: object
                      required: [realm, journey, result]
                      properties:
                        realm: {type: string}
                        journey: {type: string}
                        result: {type: string, enum: [works, fails, unknown]}
                        reason: {type: string, description: Absent if a user who has only a password is admitted.}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '422':
          description: Nothing was changed, because some documents are invalid or because of `keepAccess`.
          content:
            application/json:
              schema:
                type: object
                required: [code, reason, message]
                properties:
                  code: {type: integer}
                  reason: {type: string}
                  message: {type: string}
                  refused: {$ref: '#/components/schemas/Remarks'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/sojourn/source:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [Settings]
      operationId: getConfigSource
      summary: Check whether the configuration is loaded from files
      description: Any administrative role may call this operation.
      responses:
        '200':
          description: The source of the realm's configuration.
          content:
            application/json:
              schema:
                type: object
                required: [fromFiles, readOnly]
                properties:
                  fromFiles: {type: boolean, description: Whether the server loads the configuration from `realmsDir`.}
                  readOnly: {type: array, items: {type: string}, description: 'The kinds of configuration that the files manage, such as `settings` or `client`.'}
                  errors: {type: integer, description: 'The number of errors in the files of the member that served the request, if there are any.'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/sojourn/sign-in-methods:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [Settings]
      operationId: listSignInMethods
      summary: List the sign-in methods and whether they work
      description: To change a method, change its setting in the group `signIn` of the service `sojourn`.
      responses:
        '200':
          description: The state of each method.
          content:
            application/json:
              schema:
                type: object
                required: [result]
                properties:
                  result:
                    type: array
                    items:
                      type: object
                      required: [name, enabled]
                      properties:
                        name: {type: string, description: The name of the method's setting.}
                        enabled: {type: boolean, description: 'Whether the method is enabled, or else whether the stored journeys offer it.'}
                        obstacle: {type: string, description: Why users cannot use the method although it is enabled.}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}

  /json/global-config/sojourn/settings:
    get:
      tags: [Settings]
      operationId: listEffectiveGlobalSettings
      summary: List effective global settings
      description: Lists the values that apply to a realm without settings of its own.
      parameters: [{$ref: '#/components/parameters/QueryFilter'}]
      responses:
        '200':
          description: The effective settings.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Page'
                properties: {result: {items: {$ref: '#/components/schemas/EffectiveSetting'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}

  /json/global-config/authentication:
    get:
      tags: [Settings]
      operationId: getGlobalAuthentication
      summary: Get the global authentication settings
      responses:
        '200':
          description: The settings, including defaults.
          content: {application/json: {schema: {$ref: '#/components/schemas/Settings'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}
    put:
      tags: [Settings]
      operationId: putGlobalAuthentication
      summary: Replace the global authentication settings
      description: Settings that the body omits return to their inherited values.
      parameters: [{$ref: '#/components/parameters/IfMatch'}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Settings'}}}}
      responses:
        '200':
          description: The settings, including defaults.
          content: {application/json: {schema: {$ref: '#/components/schemas/Settings'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
    patch:
      tags: [Settings]
      operationId: patchGlobalAuthentication
      summary: Change the global authentication settings
      description: The body is a JSON merge patch (RFC 7396).
      parameters: [{$ref: '#/components/parameters/IfMatch'}, {$ref: '#/components/parameters/KeepAccess'}]
      requestBody: {content: {application/json: {schema: {type: object}}}}
      responses:
        '200':
          description: The settings, including defaults.
          content: {application/json: {schema: {$ref: '#/components/schemas/Settings'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '422': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      tags: [Settings]
      operationId: resetGlobalAuthentication
      summary: Reset the global authentication settings
      parameters: [{$ref: '#/components/parameters/IfMatch'}]
      responses:
        '200':
          description: The settings, including defaults.
          content: {application/json: {schema: {$ref: '#/components/schemas/Settings'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}

  /json/global-config/services:
    post:
      tags: [Settings]
      operationId: listGlobalServices
      summary: List the global services
      parameters: [{name: _action, in: query, required: true, schema: {type: string, enum: [nextdescendents]}}]
      responses:
        '200':
          description: The settings of each service.
          content:
            application/json:
              schema:
                type: object
                required: [result]
                properties: {result: {type: array, items: {$ref: '#/components/schemas/Settings'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}

  /json/global-config/services/{service}:
    parameters:
      - name: service
        in: path
        required: true
        schema: {type: string, enum: [session, amSessionPropertyWhitelist, validation, oauth-oidc, sojourn, platform, rest]}
    get:
      tags: [Settings]
      operationId: getGlobalService
      summary: Get the global settings of a service
      responses:
        '200':
          description: The settings, including defaults.
          content: {application/json: {schema: {$ref: '#/components/schemas/Settings'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}
    put:
      tags: [Settings]
      operationId: putGlobalService
      summary: Replace the global settings of a service
      description: Settings that the body omits return to their inherited values.
      parameters: [{$ref: '#/components/parameters/IfMatch'}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Settings'}}}}
      responses:
        '200':
          description: The settings, including defaults.
          content: {application/json: {schema: {$ref: '#/components/schemas/Settings'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
    patch:
      tags: [Settings]
      operationId: patchGlobalService
      summary: Change the global settings of a service
      description: The body is a JSON merge patch (RFC 7396).
      parameters: [{$ref: '#/components/parameters/IfMatch'}, {$ref: '#/components/parameters/KeepAccess'}]
      requestBody: {content: {application/json: {schema: {type: object}}}}
      responses:
        '200':
          description: The settings, including defaults.
          content: {application/json: {schema: {$ref: '#/components/schemas/Settings'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '422': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      tags: [Settings]
      operationId: resetGlobalService
      summary: Reset the global settings of a service
      parameters: [{$ref: '#/components/parameters/IfMatch'}]
      responses:
        '200':
          description: The settings, including defaults.
          content: {application/json: {schema: {$ref: '#/components/schemas/Settings'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [Settings]
      operationId: listGlobalServiceChildren
      summary: List the child resources of a service
      parameters: [{name: _action, in: query, required: true, schema: {type: string, enum: [nextdescendents]}}]
      responses:
        '200':
          description: An empty list, for PingAM tools.
          content:
            application/json:
              schema:
                type: object
                required: [result]
                properties:
                  result:
                    type: array
                    items: {type: [string, number, boolean, array, object, 'null']}
                    description: Always empty.
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}

  /json/global-config/servers/server-default/properties/{group}:
    parameters: [{name: group, in: path, required: true, schema: {type: string, enum: [session, security, advanced]}}]
    get:
      tags: [Settings]
      operationId: getServerProperties
      summary: Get server properties
      responses:
        '200':
          description: The settings, including defaults.
          content: {application/json: {schema: {$ref: '#/components/schemas/Settings'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}
    put:
      tags: [Settings]
      operationId: putServerProperties
      summary: Replace server properties
      description: Settings that the body omits return to their inherited values.
      parameters: [{$ref: '#/components/parameters/IfMatch'}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Settings'}}}}
      responses:
        '200':
          description: The settings, including defaults.
          content: {application/json: {schema: {$ref: '#/components/schemas/Settings'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
    patch:
      tags: [Settings]
      operationId: patchServerProperties
      summary: Change server properties
      description: The body is a JSON merge patch (RFC 7396).
      parameters: [{$ref: '#/components/parameters/IfMatch'}, {$ref: '#/components/parameters/KeepAccess'}]
      requestBody: {content: {application/json: {schema: {type: object}}}}
      responses:
        '200':
          description: The settings, including defaults.
          content: {application/json: {schema: {$ref: '#/components/schemas/Settings'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '422': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      tags: [Settings]
      operationId: resetServerProperties
      summary: Reset server properties
      parameters: [{$ref: '#/components/parameters/IfMatch'}]
      responses:
        '200':
          description: The settings, including defaults.
          content: {application/json: {schema: {$ref: '#/components/schemas/Settings'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}

  /json/global-config/authentication/authenticationtrees:
    get:
      tags: [Settings]
      operationId: getJourneyDefaults
      summary: Get the global journey settings
      responses:
        '200':
          description: An empty document, for PingAM tools.
          content: {application/json: {schema: {$ref: '#/components/schemas/Settings'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/authentication/chains:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [Authentication chains]
      operationId: listAuthChains
      summary: List authentication chains
      parameters: [{$ref: '#/components/parameters/QueryFilter'}]
      responses:
        '200':
          description: The results.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Page', properties: {result: {items: {$ref: '#/components/schemas/AuthChain'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [Authentication chains]
      operationId: createAuthChain
      summary: Create a chain, or list all chains
      parameters: [{name: _action, in: query, required: true, schema: {type: string, enum: [create, nextdescendents]}}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/AuthChain'}}}}
      responses:
        '200':
          description: The result of `nextdescendents`.
          content: {application/json: {schema: {type: object, properties: {result: {type: array, items: {$ref: '#/components/schemas/AuthChain'}}}}}}
        '201': {description: The chain was created., content: {application/json: {schema: {$ref: '#/components/schemas/AuthChain'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/authentication/chains/{name}:
    parameters: [{$ref: '#/components/parameters/Realm'}, {name: name, in: path, required: true, schema: {type: string}}]
    get:
      tags: [Authentication chains]
      operationId: getAuthChain
      summary: Get a chain
      responses:
        '200': {description: The chain., content: {application/json: {schema: {$ref: '#/components/schemas/AuthChain'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
    put:
      tags: [Authentication chains]
      operationId: putAuthChain
      summary: Create or replace a chain
      parameters: [{$ref: '#/components/parameters/IfMatch'}, {$ref: '#/components/parameters/IfNoneMatch'}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/AuthChain'}}}}
      responses:
        '200': {description: The chain was replaced., content: {application/json: {schema: {$ref: '#/components/schemas/AuthChain'}}}}
        '201': {description: The chain was created., content: {application/json: {schema: {$ref: '#/components/schemas/AuthChain'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409': {$ref: '#/components/responses/Conflict'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      tags: [Authentication chains]
      operationId: deleteAuthChain
      summary: Delete a chain
      parameters: [{$ref: '#/components/parameters/IfMatch'}]
      responses:
        '200': {description: The deleted chain., content: {application/json: {schema: {$ref: '#/components/schemas/AuthChain'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/authentication/modules:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [Authentication chains]
      operationId: listAuthModules
      summary: List the names and types of authentication modules
      parameters: [{$ref: '#/components/parameters/QueryFilter'}]
      responses:
        '200':
          description: The results.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Page', properties: {result: {items: {$ref: '#/components/schemas/AuthModuleSummary'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [Authentication chains]
      operationId: listAuthModulesWithSettings
      summary: List all modules with their settings
      parameters: [{name: _action, in: query, required: true, schema: {type: string, enum: [nextdescendents]}}]
      responses:
        '200':
          description: The result of `nextdescendents`.
          content: {application/json: {schema: {type: object, properties: {result: {type: array, items: {$ref: '#/components/schemas/AuthModule'}}}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/authentication/modules/{type}:
    parameters: [{$ref: '#/components/parameters/Realm'}, {name: type, in: path, required: true, schema: {type: string}}]
    get:
      tags: [Authentication chains]
      operationId: listAuthModulesOfType
      summary: List the modules of one type
      parameters: [{$ref: '#/components/parameters/QueryFilter'}]
      responses:
        '200':
          description: The results.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Page', properties: {result: {items: {$ref: '#/components/schemas/AuthModule'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [Authentication chains]
      operationId: createAuthModule
      summary: Create a module
      parameters: [{name: _action, in: query, required: true, schema: {type: string, enum: [create]}}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/AuthModule'}}}}
      responses:
        '201': {description: The module was created., content: {application/json: {schema: {$ref: '#/components/schemas/AuthModule'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/authentication/modules/{type}/{name}:
    parameters: [{$ref: '#/components/parameters/Realm'}, {name: type, in: path, required: true, schema: {type: string}}, {name: name, in: path, required: true, schema: {type: string}}]
    get:
      tags: [Authentication chains]
      operationId: getAuthModule
      summary: Get a module
      responses:
        '200': {description: The module., content: {application/json: {schema: {$ref: '#/components/schemas/AuthModule'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
    put:
      tags: [Authentication chains]
      operationId: putAuthModule
      summary: Create or replace a module
      parameters: [{$ref: '#/components/parameters/IfMatch'}, {$ref: '#/components/parameters/IfNoneMatch'}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/AuthModule'}}}}
      responses:
        '200': {description: The module was replaced., content: {application/json: {schema: {$ref: '#/components/schemas/AuthModule'}}}}
        '201': {description: The module was created., content: {application/json: {schema: {$ref: '#/components/schemas/AuthModule'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409': {$ref: '#/components/responses/Conflict'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      tags: [Authentication chains]
      operationId: deleteAuthModule
      summary: Delete a module that no chain uses
      parameters: [{$ref: '#/components/parameters/IfMatch'}]
      responses:
        '200': {description: The deleted module., content: {application/json: {schema: {$ref: '#/components/schemas/AuthModule'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/authentication/authenticationtrees/trees:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [Journeys and nodes]
      operationId: listJourneys
      summary: List journeys
      parameters: [{$ref: '#/components/parameters/QueryFilter'}]
      responses:
        '200':
          description: The journeys.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Page', properties: {result: {items: {$ref: '#/components/schemas/Journey'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [Journeys and nodes]
      operationId: createJourney
      summary: Create a journey
      description: The body must have the name in `_id`.
      parameters: [{name: _action, in: query, required: true, schema: {type: string, enum: [create]}}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Journey'}}}}
      responses:
        '201':
          description: The journey was created.
          headers: {Location: {description: Path of the new resource., required: true, schema: {type: string}}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Journey'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/authentication/authenticationtrees/trees/{name}:
    parameters: [{$ref: '#/components/parameters/Realm'}, {name: name, in: path, required: true, schema: {type: string}}]
    get:
      tags: [Journeys and nodes]
      operationId: getJourney
      summary: Get a journey
      responses:
        '200': {description: The journey., content: {application/json: {schema: {$ref: '#/components/schemas/Journey'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
    put:
      tags: [Journeys and nodes]
      operationId: putJourney
      summary: Create or replace a journey
      parameters: [{$ref: '#/components/parameters/IfMatch'}, {$ref: '#/components/parameters/IfNoneMatch'}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Journey'}}}}
      responses:
        '200':
          description: The journey was replaced.
          content: {application/json: {schema: {$ref: '#/components/schemas/Journey'}}}
        '201':
          description: The journey was created.
          content: {application/json: {schema: {$ref: '#/components/schemas/Journey'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      tags: [Journeys and nodes]
      operationId: deleteJourney
      summary: Delete a journey
      parameters: [{$ref: '#/components/parameters/IfMatch'}]
      responses:
        '200': {description: The deleted journey., content: {application/json: {schema: {$ref: '#/components/schemas/Journey'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/sojourn/journeys/{name}:
    parameters: [{$ref: '#/components/parameters/Realm'}, {name: name, in: path, required: true, schema: {type: string}}]
    get:
      tags: [Journeys and nodes]
      operationId: exportJourney
      summary: Export a journey with its nodes and scripts
      description: The `ETag` header is a revision that changes whenever the journey, one of its nodes or one of its scripts does.
      parameters:
        - {$ref: '#/components/parameters/IncludeSecrets'}
        - {name: derived, in: query, description: Also find the journey of an authentication chain or a sign-in method., schema: {type: boolean}}
      responses:
        '200': {description: The journey., content: {application/json: {schema: {$ref: '#/components/schemas/JourneyExport'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      tags: [Journeys and nodes]
      operationId: deleteJourneyWithNodes
      summary: Delete a journey with the nodes that no other journey uses
      description: Deletes everything in one step. Scripts, versions and stored tests remain.
      parameters:
        - {name: discardDraft, in: query, description: Also delete the journey's draft if it has this revision., schema: {type: string}}
        - {$ref: '#/components/parameters/IfMatch'}
      responses:
        '200': {description: The journey was deleted., content: {application/json: {schema: {$ref: '#/components/schemas/Success'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
    put:
      tags: [Journeys and nodes]
      operationId: importJourney
      summary: Import a journey with its nodes, scripts and email templates
      description: Stores everything in one step. Import inner journeys first.
      parameters:
        - {name: discardDraft, in: query, description: Also delete the journey's draft if it has this revision., schema: {type: string}}
        - {name: force, in: query, description: Store the journey even if it cannot run., schema: {type: boolean}}
        - {name: prune, in: query, description: 'Delete the nodes that the journey stops using, unless another journey uses them.', schema: {type: boolean}}
        - {name: keepAccess, in: query, description: Refuse a change that would lock administrators out., schema: {type: boolean}}
        - {name: note, in: query, description: Describes the new version in the journey's history., schema: {type: string, maxLength: 500}}
        - {$ref: '#/components/parameters/IfMatch'}
        - {$ref: '#/components/parameters/IfNoneMatch'}
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/JourneyExport'}}}}
      responses:
        '200':
          description: The journey was replaced.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ImportedJourney'}
        '201':
          description: The journey was created.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ImportedJourney'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '422': {description: 'With `keepAccess`: the change would lock administrators out.', content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}}
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [Journeys and nodes]
      operationId: rollBackJourney
      summary: Roll back a journey
      description: Publishes an earlier version, with its nodes and scripts, as a new version.
      parameters:
        - {name: _action, in: query, required: true, schema: {type: string, enum: [rollback]}}
        - {$ref: '#/components/parameters/IfMatch'}
      requestBody:
        content:
          application/json:
            schema:
              type: object
              required: [version]
              properties:
                version: {type: integer, minimum: 1, description: The version to restore.}
                note: {type: string, maxLength: 500}
                dryRun: {type: boolean, description: Only report what the rollback would do.}
                force: {type: boolean, description: Restore the version even if it cannot run.}
                keepAccess: {type: boolean, description: Refuse a rollback that would lock administrators out.}
      responses:
        '200':
          description: The result of the rollback.
          content:
            application/json:
              schema:
                type: object
                required: [version]
                properties:
                  version: {type: integer, description: 'The new version, or 0 if the journey already had that content.'}
                  affectedJourneys: {type: array, items: {type: string}, description: The other journeys that share a restored script or node.}
                  warnings: {type: array, items: {type: string}, description: 'Errors in scripts, and secrets that you have to set again.'}
                  lockout: {$ref: '#/components/schemas/AdministratorLockout'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '422': {description: 'With `keepAccess`: the change would lock administrators out.', content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/sojourn/journeys/{name}/preview:
    parameters: [{$ref: '#/components/parameters/Realm'}, {name: name, in: path, required: true, schema: {type: string}}]
    post:
      tags: [Journeys and nodes]
      operationId: previewJourneyImport
      summary: Preview the import of a journey (dry run)
      description: Stores nothing. It also works in a realm that is managed from files.
      parameters:
        - {name: _action, in: query, required: true, schema: {type: string, enum: [import]}}
        - {name: force, in: query, description: Preview the journey even if it cannot run., schema: {type: boolean}}
        - {name: prune, in: query, description: 'Delete the nodes that the journey stops using, unless another journey uses them.', schema: {type: boolean}}
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/JourneyExport'}}}}
      responses:
        '200':
          description: The effect that the import would have.
          content:
            application/json:
              schema:
                type: object
                required: [version, objects]
                properties:
                  version: {type: integer, description: 'The new version, or 0 if the journey already had that content.'}
                  affectedJourneys: {type: array, items: {type: string}, description: The other journeys that share a changed script or node.}
                  warnings: {type: array, items: {type: string}, description: 'Errors in scripts, and secrets that are lost.'}
                  lockout: {$ref: '#/components/schemas/AdministratorLockout'}
                  objects: {$ref: '#/components/schemas/ChangedObjects'}
                  unchanged: {type: boolean, description: 'The stored journey has exactly this content, including secrets and positions.'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/sojourn/journeys/{name}/preview/deletion:
    parameters: [{$ref: '#/components/parameters/Realm'}, {name: name, in: path, required: true, schema: {type: string}}]
    get:
      tags: [Journeys and nodes]
      operationId: previewJourneyDeletion
      summary: Check whether deleting a journey would lock administrators out
      responses:
        '200': {description: The effect on administrators., content: {application/json: {schema: {$ref: '#/components/schemas/AdministratorLockout'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/sojourn/journeys/{name}/versions:
    parameters: [{$ref: '#/components/parameters/Realm'}, {name: name, in: path, required: true, schema: {type: string}}]
    get:
      tags: [Journeys and nodes]
      operationId: listJourneyVersions
      summary: List the versions of a journey
      responses:
        '200':
          description: The retained versions, newest first.
          content:
            application/json:
              schema:
                type: object
                required: [result]
                properties:
                  result:
                    type: array
                    items:
                      type: object
                      required: [version]
                      properties:
                        version: {type: integer}
                        time: {type: string, format: date-time, description: Absent if the version was not recorded when it was published.}
                        author: {type: string, description: 'A username, or `operator` for the cluster secret.'}
                        authorRealm: {type: string}
                        via: {type: string, enum: [console, cli, rest, files]}
                        note: {type: string}
                        restoredFrom: {type: integer, description: The version that a rollback restored.}
                        changedWith: {type: string, description: Another journey whose publication changed a shared script or node.}
                        tooLarge: {type: boolean, description: The content was not retained.}
                        current: {type: boolean, description: New logins use this version.}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/sojourn/journeys/{name}/versions/{version}:
    parameters:
      - {$ref: '#/components/parameters/Realm'}
      - {name: name, in: path, required: true, schema: {type: string}}
      - {name: version, in: path, required: true, schema: {type: integer, minimum: 1}}
    get:
      tags: [Journeys and nodes]
      operationId: exportJourneyVersion
      summary: Export a version of a journey
      description: Returns 409 if the version is not retained.
      responses:
        '200':
          description: The version, with its nodes and scripts but without secrets.
          content: {application/json: {schema: {$ref: '#/components/schemas/JourneyExport'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/sojourn/journeys/{name}/difference:
    parameters: [{$ref: '#/components/parameters/Realm'}, {name: name, in: path, required: true, schema: {type: string}}]
    get:
      tags: [Journeys and nodes]
      operationId: compareJourneyVersions
      summary: Compare two versions of a journey
      parameters:
        - {name: from, in: query, description: The default is the version before `to`., schema: {type: integer, minimum: 1}}
        - {name: to, in: query, description: The default is the latest version., schema: {type: integer, minimum: 1}}
      responses:
        '200':
          description: The tree, nodes and scripts that differ.
          content:
            application/json:
              schema:
                type: object
                required: [from, to, objects]
                properties: {from: {type: integer}, to: {type: integer}, objects: {$ref: '#/components/schemas/ChangedObjects'}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/sojourn/journeys/{name}/draft:
    parameters: [{$ref: '#/components/parameters/Realm'}, {name: name, in: path, required: true, schema: {type: string}}]
    get:
      tags: [Journeys and nodes]
      operationId: getJourneyDraft
      summary: Read the draft of a journey
      responses:
        '200': {description: The draft., content: {application/json: {schema: {$ref: '#/components/schemas/JourneyAttachment'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
    put:
      tags: [Journeys and nodes]
      operationId: putJourneyDraft
      summary: Store the draft of a journey
      description: No login runs on a draft, and the journey does not have to exist. A realm can have 200 drafts.
      parameters: [{$ref: '#/components/parameters/IfMatch'}, {$ref: '#/components/parameters/IfNoneMatch'}]
      requestBody:
        content:
          application/json:
            schema: {type: object, required: [content], properties: {content: {type: object, additionalProperties: true, description: 'The state of the journey editor, in at most 1,000,000 bytes. Its format can change between releases.'}}}
      responses:
        '200': {description: The draft was replaced., content: {application/json: {schema: {$ref: '#/components/schemas/JourneyAttachment'}}}}
        '201': {description: The draft was created., content: {application/json: {schema: {$ref: '#/components/schemas/JourneyAttachment'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409': {$ref: '#/components/responses/Conflict'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      tags: [Journeys and nodes]
      operationId: deleteJourneyDraft
      summary: Delete the draft of a journey
      parameters: [{$ref: '#/components/parameters/IfMatch'}]
      responses:
        '200': {description: The draft was deleted., content: {application/json: {schema: {type: object, properties: {success: {type: boolean}}}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/sojourn/journeys/{name}/tests:
    parameters: [{$ref: '#/components/parameters/Realm'}, {name: name, in: path, required: true, schema: {type: string}}]
    get:
      tags: [Journeys and nodes]
      operationId: getJourneyTests
      summary: Read the test file of a journey
      responses:
        '200': {description: The test file., content: {application/json: {schema: {$ref: '#/components/schemas/JourneyAttachment'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
    put:
      tags: [Journeys and nodes]
      operationId: putJourneyTests
      summary: Store the test file of a journey
      description: The server does not validate the file. A realm can have 200 test files.
      parameters: [{$ref: '#/components/parameters/IfMatch'}, {$ref: '#/components/parameters/IfNoneMatch'}]
      requestBody:
        content:
          application/json:
            schema: {type: object, required: [content], properties: {content: {type: string, description: 'A YAML file for `sojourn journeys test`, in at most 250,000 bytes.'}}}
      responses:
        '200': {description: The test file was replaced., content: {application/json: {schema: {$ref: '#/components/schemas/JourneyAttachment'}}}}
        '201': {description: The test file was created., content: {application/json: {schema: {$ref: '#/components/schemas/JourneyAttachment'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409': {$ref: '#/components/responses/Conflict'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      tags: [Journeys and nodes]
      operationId: deleteJourneyTests
      summary: Delete the test file of a journey
      parameters: [{$ref: '#/components/parameters/IfMatch'}]
      responses:
        '200': {description: The test file was deleted., content: {application/json: {schema: {type: object, properties: {success: {type: boolean}}}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/sojourn/journeys:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [Journeys and nodes]
      operationId: getJourneyIndex
      summary: List the journeys with their state and what they refer to
      parameters:
        - {name: nodes, in: query, description: 'The IDs of the nodes to look for in each journey, separated by commas, or `*` for all.', schema: {type: string}}
        - {name: applications, in: query, description: Add the applications of each journey., schema: {type: boolean}}
      responses:
        '200':
          description: The stored journeys, followed by those that the sign-in methods provide.
          content:
            application/json:
              schema:
                type: object
                required: [result, scripts]
                properties:
                  applications:
                    type: object
                    description: The number of OAuth clients whose users sign in with each journey, and the first four by name.
                    additionalProperties:
                      type: object
                      properties:
                        count: {type: integer}
                        first: {type: array, items: {type: object, properties: {_id: {type: string}, name: {type: string}}}}
                  scripts:
                    type: array
                    items: {type: object, required: [_id, name], properties: {_id: {type: string}, name: {type: string}, library: {type: boolean}}}
                  result:
                    type: array
                    items:
                      type: object
                      required: [_id, enabled, size, errors]
                      properties:
                        _id: {type: string}
                        description: {type: string}
                        enabled: {type: boolean}
                        innerTreeOnly: {type: boolean}
                        provided: {type: boolean, description: 'The journey is not stored, because a sign-in method provides it.'}
                        chain: {type: boolean, description: 'The journey is not stored, because it runs an authentication chain.'}
                        size: {type: integer, description: Number of nodes in the graph.}
                        errors: {type: integer, description: Number of validation errors. Scripts are not compiled.}
                        nodes: {type: array, items: {type: string}}
                        scripts: {type: array, items: {type: string}}
                        innerJourneys: {type: array, items: {type: string}}
                        usesProviders: {type: boolean}
                        webhooks: {type: array, items: {type: object, properties: {webhook: {type: string}, event: {type: string, enum: [logout, code, push]}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/sojourn/drafts:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [Journeys and nodes]
      operationId: listJourneyDrafts
      summary: List the drafts of journeys
      responses:
        '200':
          description: The drafts, sorted by journey.
          content:
            application/json:
              schema: {type: object, required: [result], properties: {result: {type: array, items: {$ref: '#/components/schemas/JourneyAttachment'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/authentication/authenticationtrees/nodes:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    post:
      tags: [Journeys and nodes]
      operationId: listNodeTypesOrNodes
      summary: List all node types or all nodes
      description: |
        - `getAllTypes`: Lists the node types.
        - `nextdescendents`: Lists the nodes of the realm.
      parameters:
        - {name: _action, in: query, required: true, schema: {type: string, enum: [getAllTypes, nextdescendents]}}
        - {$ref: '#/components/parameters/IncludeSecrets'}
      responses:
        '200':
          description: The result of the action.
          content:
            application/json:
              schema:
                anyOf:
                  - title: getAllTypes
                    type: object
                    required: [result]
                    properties: {result: {type: array, items: {$ref: '#/components/schemas/NodeType'}}}
                  - title: nextdescendents
                    type: object
                    required: [result]
                    properties: {result: {type: array, items: {$ref: '#/components/schemas/Node'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/authentication/authenticationtrees/nodes/{nodeType}:
    parameters:
      - {$ref: '#/components/parameters/Realm'}
      - {name: nodeType, in: path, required: true, description: 'Node type, such as `PageNode`.', schema: {type: string}}
    get:
      tags: [Journeys and nodes]
      operationId: listNodes
      summary: List nodes of a type
      parameters: [{$ref: '#/components/parameters/QueryFilter'}, {$ref: '#/components/parameters/IncludeSecrets'}]
      responses:
        '200':
          description: The nodes of a type.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Page', properties: {result: {items: {$ref: '#/components/schemas/Node'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [Journeys and nodes]
      operationId: runNodeTypeAction
      summary: Create a node, or describe a node type
      description: |
        - `create`: Creates a node.
        - `schema`: Returns the attributes of the type.
        - `template`: Returns the default attribute values.
        - `getType`: Returns the name and description of the type.
        - `listOutcomes`: Returns the outcomes for the attributes in the body.
        - `versionInfo`: Lists the versions of the type.
        - `nextdescendents`: Lists the nodes of the type.
      parameters:
        - name: _action
          in: query
          required: true
          schema: {type: string, enum: [create, schema, template, getType, listOutcomes, versionInfo, nextdescendents]}
        - {$ref: '#/components/parameters/IncludeSecrets'}
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Node'}}}}
      responses:
        '200':
          description: The result of the action.
          content:
            application/json:
              schema:
                anyOf:
                  - {title: schema, $ref: '#/components/schemas/NodeSchema'}
                  - {title: template, type: object}
                  - {title: getType, $ref: '#/components/schemas/NodeType'}
                  - {title: listOutcomes, type: array, items: {$ref: '#/components/schemas/Outcome'}}
                  - {title: versionInfo, type: array, items: {$ref: '#/components/schemas/NodeVersion'}}
                  - title: nextdescendents
                    type: object
                    required: [result]
                    properties: {result: {type: array, items: {$ref: '#/components/schemas/Node'}}}
        '201': {description: The node was created., content: {application/json: {schema: {$ref: '#/components/schemas/Node'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/authentication/authenticationtrees/nodes/{nodeType}/{id}:
    parameters:
      - {$ref: '#/components/parameters/Realm'}
      - {name: nodeType, in: path, required: true, description: 'Node type, such as `PageNode`.', schema: {type: string}}
      - name: id
        in: path
        required: true
        description: UUID of the node. For `POST`, the version of the node type, such as `1.0`.
        schema: {type: string}
    get:
      tags: [Journeys and nodes]
      operationId: getNode
      summary: Get a node
      parameters: [{$ref: '#/components/parameters/IncludeSecrets'}]
      responses:
        '200': {description: The node., content: {application/json: {schema: {$ref: '#/components/schemas/Node'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
    put:
      tags: [Journeys and nodes]
      operationId: putNode
      summary: Create or replace a node
      description: Secret attributes that the body omits keep their stored values.
      parameters:
        - {$ref: '#/components/parameters/IfMatch'}
        - {$ref: '#/components/parameters/IfNoneMatch'}
        - {$ref: '#/components/parameters/IncludeSecrets'}
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Node'}}}}
      responses:
        '200': {description: The node was replaced., content: {application/json: {schema: {$ref: '#/components/schemas/Node'}}}}
        '201': {description: The node was created., content: {application/json: {schema: {$ref: '#/components/schemas/Node'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      tags: [Journeys and nodes]
      operationId: deleteNode
      summary: Delete a node
      parameters: [{$ref: '#/components/parameters/IfMatch'}]
      responses:
        '200': {description: The deleted node., content: {application/json: {schema: {$ref: '#/components/schemas/Node'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [Journeys and nodes]
      operationId: runNodeVersionAction
      summary: Describe a version of a node type
      parameters:
        - name: _action
          in: query
          required: true
          schema: {type: string, enum: [schema, template, getType, listOutcomes, versionInfo, nextdescendents]}
        - {$ref: '#/components/parameters/IncludeSecrets'}
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Node'}}}}
      responses:
        '200':
          description: The result of the action.
          content:
            application/json:
              schema:
                anyOf:
                  - {title: schema, $ref: '#/components/schemas/NodeSchema'}
                  - {title: template, type: object}
                  - {title: getType, $ref: '#/components/schemas/NodeType'}
                  - {title: listOutcomes, type: array, items: {$ref: '#/components/schemas/Outcome'}}
                  - {title: versionInfo, type: array, items: {$ref: '#/components/schemas/NodeVersion'}}
                  - title: nextdescendents
                    type: object
                    required: [result]
                    properties: {result: {type: array, items: {$ref: '#/components/schemas/Node'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/authentication/authenticationtrees/nodes/{nodeType}/{version}/{id}:
    parameters:
      - {$ref: '#/components/parameters/Realm'}
      - {name: nodeType, in: path, required: true, description: 'Node type, such as `PageNode`.', schema: {type: string}}
      - {name: version, in: path, required: true, description: 'Version of the node type, such as `1.0`.', schema: {type: string}}
      - {name: id, in: path, required: true, description: UUID of the node., schema: {type: string}}
    get:
      tags: [Journeys and nodes]
      operationId: getVersionedNode
      summary: Get a node
      parameters: [{$ref: '#/components/parameters/IncludeSecrets'}]
      responses:
        '200': {description: The node., content: {application/json: {schema: {$ref: '#/components/schemas/Node'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
    put:
      tags: [Journeys and nodes]
      operationId: putVersionedNode
      summary: Create or replace a node
      parameters:
        - {$ref: '#/components/parameters/IfMatch'}
        - {$ref: '#/components/parameters/IfNoneMatch'}
        - {$ref: '#/components/parameters/IncludeSecrets'}
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Node'}}}}
      responses:
        '200': {description: The node was replaced., content: {application/json: {schema: {$ref: '#/components/schemas/Node'}}}}
        '201': {description: The node was created., content: {application/json: {schema: {$ref: '#/components/schemas/Node'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      tags: [Journeys and nodes]
      operationId: deleteVersionedNode
      summary: Delete a node
      parameters: [{$ref: '#/components/parameters/IfMatch'}]
      responses:
        '200': {description: The deleted node., content: {application/json: {schema: {$ref: '#/components/schemas/Node'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/scripts:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [Scripts]
      operationId: listScripts
      summary: List scripts
      parameters: [{$ref: '#/components/parameters/QueryFilter'}]
      responses:
        '200':
          description: The scripts.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Page', properties: {result: {items: {$ref: '#/components/schemas/Script'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [Scripts]
      operationId: runScriptsAction
      summary: Create or validate a script
      description: |
        - `create`: Creates a script.
        - `validate`: Checks a script for errors without storing it.
      parameters: [{name: _action, in: query, required: true, schema: {type: string, enum: [create, validate]}}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Script'}}}}
      responses:
        '200':
          description: The result of `validate`.
          content: {application/json: {schema: {$ref: '#/components/schemas/ScriptValidation'}}}
        '201': {description: The script was created., content: {application/json: {schema: {$ref: '#/components/schemas/Script'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/scripts/{id}:
    parameters:
      - {$ref: '#/components/parameters/Realm'}
      - {name: id, in: path, required: true, description: UUID of the script., schema: {type: string}}
    get:
      tags: [Scripts]
      operationId: getScript
      summary: Get a script
      responses:
        '200': {description: The script., content: {application/json: {schema: {$ref: '#/components/schemas/Script'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
    put:
      tags: [Scripts]
      operationId: putScript
      summary: Create or replace a script
      parameters: [{$ref: '#/components/parameters/IfMatch'}, {$ref: '#/components/parameters/IfNoneMatch'}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Script'}}}}
      responses:
        '200':
          description: The script was replaced.
          content: {application/json: {schema: {$ref: '#/components/schemas/Script'}}}
        '201': {description: The script was created., content: {application/json: {schema: {$ref: '#/components/schemas/Script'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      tags: [Scripts]
      operationId: deleteScript
      summary: Delete a script
      parameters: [{$ref: '#/components/parameters/IfMatch'}]
      responses:
        '200':
          description: The deleted script.
          content: {application/json: {schema: {type: object, required: [_id], properties: {_id: {type: string}}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/sojourn/client-status:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [OAuth clients]
      operationId: listClientStatuses
      summary: Search OAuth clients, with their recent logins and errors
      description: Returns up to 200 clients per page, sorted by display name. Each member records its requests in memory.
      parameters:
        - {name: search, in: query, description: 'A part of the client ID, name, start page or a redirect URI.', schema: {type: string}}
        - {name: id, in: query, description: The ID of one client., schema: {type: string}}
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/PageCookie'}
      responses:
        '200':
          description: One page of OAuth clients.
          content:
            application/json:
              schema:
                type: object
                required: [result, totalPagedResults, since]
                properties:
                  result: {type: array, items: {$ref: '#/components/schemas/OAuthClientStatus'}}
                  totalPagedResults: {type: integer}
                  pagedResultsCookie: {type: string}
                  since: {type: string, description: The time from which all members that responded have recorded their requests.}
                  missingMembers: {type: array, items: {type: string}, description: The members whose requests are not included.}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/agents/OAuth2Client:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [OAuth clients]
      operationId: listClients
      summary: List OAuth clients
      parameters:
        - {$ref: '#/components/parameters/QueryFilter'}
        - name: omitDefaults
          in: query
          description: Omits the settings that have their default values, which is much faster. The filter does not see them either.
          schema: {type: boolean}
      responses:
        '200':
          description: The OAuth clients.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Page'
                properties: {result: {items: {$ref: '#/components/schemas/OAuthClient'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [OAuth clients]
      operationId: createClient
      summary: Create an OAuth client
      description: The body must have the client ID in `_id`.
      parameters: [{name: _action, in: query, required: true, schema: {type: string, enum: [create]}}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/OAuthClient'}}}}
      responses:
        '201':
          description: The OAuth client was created.
          headers: {Location: {description: Path of the new resource., required: true, schema: {type: string}}}
          content: {application/json: {schema: {$ref: '#/components/schemas/OAuthClient'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/agents/OAuth2Client/{clientId}:
    parameters: [{$ref: '#/components/parameters/Realm'}, {name: clientId, in: path, required: true, schema: {type: string}}]
    get:
      tags: [OAuth clients]
      operationId: getClient
      summary: Get an OAuth client
      responses:
        '200': {description: The OAuth client., content: {application/json: {schema: {$ref: '#/components/schemas/OAuthClient'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
    put:
      tags: [OAuth clients]
      operationId: putClient
      summary: Create or replace an OAuth client
      parameters: [{$ref: '#/components/parameters/IfMatch'}, {$ref: '#/components/parameters/IfNoneMatch'}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/OAuthClient'}}}}
      responses:
        '200':
          description: The OAuth client was replaced.
          content: {application/json: {schema: {$ref: '#/components/schemas/OAuthClient'}}}
        '201':
          description: The OAuth client was created.
          content: {application/json: {schema: {$ref: '#/components/schemas/OAuthClient'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
    patch:
      tags: [OAuth clients]
      operationId: patchClient
      summary: Change an OAuth client
      description: The body is a JSON merge patch (RFC 7396).
      parameters:
        - {$ref: '#/components/parameters/IfMatch'}
        - name: oldSecretFor
          in: query
          description: Seconds for which the previous client secret stays valid.
          schema: {type: integer}
      requestBody: {content: {application/json: {schema: {type: object}}}}
      responses:
        '200':
          description: The changed OAuth client.
          content: {application/json: {schema: {$ref: '#/components/schemas/OAuthClient'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      tags: [OAuth clients]
      operationId: deleteClient
      summary: Delete an OAuth client
      parameters: [{$ref: '#/components/parameters/IfMatch'}]
      responses:
        '200':
          description: The deleted OAuth client.
          content: {application/json: {schema: {$ref: '#/components/schemas/OAuthClient'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/sojourn/jobs:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [Operations]
      operationId: listJobs
      summary: List failed and pending background jobs
      description: Requires the administrator role in the realm. The list of the top-level realm has the jobs of all realms.
      parameters: [{$ref: '#/components/parameters/QueryFilter'}]
      responses:
        '200':
          description: Up to 1,000 failed and pending jobs, in that order and newest first.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Page'
                properties: {result: {items: {$ref: '#/components/schemas/Job'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/sojourn/jobs/{jobId}:
    parameters: [{$ref: '#/components/parameters/Realm'}, {name: jobId, in: path, required: true, schema: {type: string}}]
    post:
      tags: [Operations]
      operationId: retryJob
      summary: Retry a background job now
      description: Requires the administrator role in the realm. The response does not wait for the attempt.
      parameters: [{name: _action, in: query, required: true, schema: {type: string, enum: [retry]}}]
      responses:
        '200': {description: The job is pending., content: {application/json: {schema: {type: object}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/sojourn/backchannel-logout:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [OAuth clients]
      operationId: listLogoutStatuses
      summary: List pending and failed back-channel logouts by client
      parameters: [{$ref: '#/components/parameters/QueryFilter'}]
      responses:
        '200':
          description: One entry for each active client that has a back-channel logout URI.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Page'
                properties: {result: {items: {$ref: '#/components/schemas/LogoutStatus'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/sojourn/backchannel-logout/{clientId}:
    parameters: [{$ref: '#/components/parameters/Realm'}, {name: clientId, in: path, required: true, schema: {type: string}}]
    get:
      tags: [OAuth clients]
      operationId: getLogoutStatus
      summary: Get a client's pending and failed back-channel logouts
      responses:
        '200': {description: The client's deliveries., content: {application/json: {schema: {$ref: '#/components/schemas/LogoutStatus'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/services/SocialIdentityProviders:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [Identity providers]
      operationId: getIdentityProviderService
      summary: Get the redirect URI to register with identity providers
      responses:
        '200':
          description: The service.
          content:
            application/json:
              schema:
                type: object
                required: [enabled, defaultRedirectURI]
                properties: {_id: {type: string}, enabled: {type: boolean}, defaultRedirectURI: {type: string}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [Identity providers]
      operationId: listIdentityProviders
      summary: List identity providers
      parameters: [{name: _action, in: query, required: true, schema: {type: string, enum: [nextdescendents]}}]
      responses:
        '200':
          description: The identity providers.
          content:
            application/json:
              schema:
                type: object
                required: [result]
                properties: {result: {type: array, items: {$ref: '#/components/schemas/IdentityProvider'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/services/SocialIdentityProviders/{type}/{name}:
    parameters:
      - {$ref: '#/components/parameters/Realm'}
      - {name: type, in: path, required: true, description: 'Type, such as `oidcConfig`.', schema: {type: string}}
      - {name: name, in: path, required: true, schema: {type: string}}
    post:
      tags: [Identity providers]
      operationId: checkIdentityProvider
      summary: Check an identity provider, or run a test login
      description: |
        `check` reads the discovery document of the identity provider in the request, and stores nothing.
        `startTrial` returns the URL of a test login at a stored identity provider. It is valid for ten minutes.
        `finishTrial` takes the parameters of the identity provider's response, and returns the claims and their mapping.
        A test login changes no user and creates no session.
      parameters: [{name: _action, in: query, required: true, schema: {type: string, enum: [check, startTrial, finishTrial]}}]
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
                - {$ref: '#/components/schemas/IdentityProvider'}
                - type: object
                  properties:
                    parameters: {type: object, additionalProperties: {type: string}, description: 'For `finishTrial`: `state`, and `code` or `error`.'}
      responses:
        '200':
          description: The result of the action.
          content:
            application/json:
              schema:
                type: object
                properties:
                  status: {type: string, enum: [usable, unreachable, invalid], description: The result of `check`.}
                  message: {type: string, description: Why the identity provider is not usable.}
                  url: {type: string, description: The result of `startTrial`.}
                  error: {type: string, description: Why a real login would fail. This and the following fields are the result of `finishTrial`.}
                  subject: {type: string, description: The user's ID at the identity provider.}
                  claims: {type: object, additionalProperties: true}
                  attributes: {type: object, additionalProperties: true, description: The user attributes that the claims are mapped to.}
                  groups: {type: array, items: {type: string}}
                  refusedGroups: {type: object, additionalProperties: {type: string}, description: Why each of these groups is not granted.}
                  linkedUser: {type: string, description: The account that is linked to the subject.}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}
    get:
      tags: [Identity providers]
      operationId: getIdentityProvider
      summary: Get an identity provider
      responses:
        '200':
          description: The identity provider.
          content: {application/json: {schema: {$ref: '#/components/schemas/IdentityProvider'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
    put:
      tags: [Identity providers]
      operationId: putIdentityProvider
      summary: Create or replace an identity provider
      parameters: [{$ref: '#/components/parameters/IfMatch'}, {$ref: '#/components/parameters/IfNoneMatch'}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/IdentityProvider'}}}}
      responses:
        '200':
          description: The identity provider was replaced.
          content: {application/json: {schema: {$ref: '#/components/schemas/IdentityProvider'}}}
        '201':
          description: The identity provider was created.
          content: {application/json: {schema: {$ref: '#/components/schemas/IdentityProvider'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      tags: [Identity providers]
      operationId: deleteIdentityProvider
      summary: Delete an identity provider
      parameters: [{$ref: '#/components/parameters/IfMatch'}]
      responses:
        '200':
          description: The deleted identity provider.
          content: {application/json: {schema: {$ref: '#/components/schemas/IdentityProvider'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/resourcetypes:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [Authorization policies]
      operationId: listResourceTypes
      summary: List resource types
      parameters: [{$ref: '#/components/parameters/QueryFilter'}]
      responses:
        '200':
          description: The resource types, sorted by name.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Page', properties: {result: {items: {$ref: '#/components/schemas/PolicyResourceType'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [Authorization policies]
      operationId: createResourceType
      summary: Create a resource type
      parameters: [{name: _action, in: query, required: true, schema: {type: string, enum: [create]}}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/PolicyResourceType'}}}}
      responses:
        '201': {description: The resource type was created., content: {application/json: {schema: {$ref: '#/components/schemas/PolicyResourceType'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/resourcetypes/{id}:
    parameters: [{$ref: '#/components/parameters/Realm'}, {name: id, in: path, required: true, schema: {type: string}}]
    get:
      tags: [Authorization policies]
      operationId: getResourceType
      summary: Get a resource type
      responses:
        '200': {description: The resource type., content: {application/json: {schema: {$ref: '#/components/schemas/PolicyResourceType'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
    put:
      tags: [Authorization policies]
      operationId: putResourceType
      summary: Replace a resource type
      parameters: [{$ref: '#/components/parameters/IfMatch'}, {$ref: '#/components/parameters/IfNoneMatch'}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/PolicyResourceType'}}}}
      responses:
        '200': {description: The resource type was replaced., content: {application/json: {schema: {$ref: '#/components/schemas/PolicyResourceType'}}}}
        '201': {description: The resource type was created with If-None-Match., content: {application/json: {schema: {$ref: '#/components/schemas/PolicyResourceType'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      tags: [Authorization policies]
      operationId: deleteResourceType
      summary: Delete a resource type
      parameters: [{$ref: '#/components/parameters/IfMatch'}]
      responses:
        '200': {description: The deleted resource type., content: {application/json: {schema: {$ref: '#/components/schemas/PolicyResourceType'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/applications:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [Authorization policies]
      operationId: listPolicySets
      summary: List policy sets
      parameters: [{$ref: '#/components/parameters/QueryFilter'}]
      responses:
        '200':
          description: The policy sets, sorted by name.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Page', properties: {result: {items: {$ref: '#/components/schemas/PolicySet'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [Authorization policies]
      operationId: createPolicySet
      summary: Create a policy set
      parameters: [{name: _action, in: query, required: true, schema: {type: string, enum: [create]}}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/PolicySet'}}}}
      responses:
        '201': {description: The policy set was created., content: {application/json: {schema: {$ref: '#/components/schemas/PolicySet'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/applications/{id}:
    parameters: [{$ref: '#/components/parameters/Realm'}, {name: id, in: path, required: true, schema: {type: string}}]
    get:
      tags: [Authorization policies]
      operationId: getPolicySet
      summary: Get a policy set
      responses:
        '200': {description: The policy set., content: {application/json: {schema: {$ref: '#/components/schemas/PolicySet'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
    put:
      tags: [Authorization policies]
      operationId: putPolicySet
      summary: Replace a policy set
      parameters: [{$ref: '#/components/parameters/IfMatch'}, {$ref: '#/components/parameters/IfNoneMatch'}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/PolicySet'}}}}
      responses:
        '200': {description: The policy set was replaced., content: {application/json: {schema: {$ref: '#/components/schemas/PolicySet'}}}}
        '201': {description: The policy set was created with If-None-Match., content: {application/json: {schema: {$ref: '#/components/schemas/PolicySet'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      tags: [Authorization policies]
      operationId: deletePolicySet
      summary: Delete a policy set
      parameters: [{$ref: '#/components/parameters/IfMatch'}]
      responses:
        '200': {description: The deleted policy set., content: {application/json: {schema: {$ref: '#/components/schemas/PolicySet'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/policies:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [Authorization policies]
      operationId: listPolicies
      summary: List policies
      parameters: [{$ref: '#/components/parameters/QueryFilter'}]
      responses:
        '200':
          description: The policies, sorted by name.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Page', properties: {result: {items: {$ref: '#/components/schemas/Policy'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [Authorization policies]
      operationId: createOrEvaluatePolicies
      summary: Create a policy, or evaluate policies
      description: The action evaluate is also open to the realm's agents.
      parameters: [{name: _action, in: query, required: true, schema: {type: string, enum: [create, evaluate]}}]
      requestBody: {content: {application/json: {schema: {anyOf: [{$ref: '#/components/schemas/Policy'}, {$ref: '#/components/schemas/PolicyRequest'}]}}}}
      responses:
        '200': {description: One decision for each resource., content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/PolicyDecision'}}}}}
        '201': {description: The policy was created., content: {application/json: {schema: {$ref: '#/components/schemas/Policy'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/policies/{id}:
    parameters: [{$ref: '#/components/parameters/Realm'}, {name: id, in: path, required: true, schema: {type: string}}]
    get:
      tags: [Authorization policies]
      operationId: getPolicy
      summary: Get a policy
      responses:
        '200': {description: The policy., content: {application/json: {schema: {$ref: '#/components/schemas/Policy'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
    put:
      tags: [Authorization policies]
      operationId: putPolicy
      summary: Create or replace a policy
      parameters: [{$ref: '#/components/parameters/IfMatch'}, {$ref: '#/components/parameters/IfNoneMatch'}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Policy'}}}}
      responses:
        '200': {description: The policy was replaced., content: {application/json: {schema: {$ref: '#/components/schemas/Policy'}}}}
        '201': {description: The policy was created., content: {application/json: {schema: {$ref: '#/components/schemas/Policy'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      tags: [Authorization policies]
      operationId: deletePolicy
      summary: Delete a policy
      parameters: [{$ref: '#/components/parameters/IfMatch'}]
      responses:
        '200': {description: The deleted policy., content: {application/json: {schema: {$ref: '#/components/schemas/Policy'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/forwardAuthApps:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [Forward auth applications]
      operationId: listForwardAuthApps
      summary: List forward auth applications
      parameters: [{$ref: '#/components/parameters/QueryFilter'}]
      responses:
        '200':
          description: The applications.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Page', properties: {result: {items: {$ref: '#/components/schemas/ForwardAuthApp'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/forwardAuthApps/{id}:
    parameters: [{$ref: '#/components/parameters/Realm'}, {name: id, in: path, required: true, schema: {type: string}}]
    get:
      tags: [Forward auth applications]
      operationId: getForwardAuthApp
      summary: Get a forward auth application
      responses:
        '200': {description: The application., content: {application/json: {schema: {$ref: '#/components/schemas/ForwardAuthApp'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
    put:
      tags: [Forward auth applications]
      operationId: putForwardAuthApp
      summary: Create or replace a forward auth application
      parameters: [{$ref: '#/components/parameters/IfMatch'}, {$ref: '#/components/parameters/IfNoneMatch'}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/ForwardAuthApp'}}}}
      responses:
        '200': {description: The application was replaced., content: {application/json: {schema: {$ref: '#/components/schemas/ForwardAuthApp'}}}}
        '201': {description: The application was created., content: {application/json: {schema: {$ref: '#/components/schemas/ForwardAuthApp'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      tags: [Forward auth applications]
      operationId: deleteForwardAuthApp
      summary: Delete a forward auth application
      parameters: [{$ref: '#/components/parameters/IfMatch'}]
      responses:
        '200': {description: The deleted application., content: {application/json: {schema: {$ref: '#/components/schemas/ForwardAuthApp'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/emailTemplates:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [Email templates and webhooks]
      operationId: listEmailTemplates
      summary: List email templates
      parameters: [{$ref: '#/components/parameters/QueryFilter'}]
      responses:
        '200':
          description: The email templates.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Page'
                properties: {result: {items: {$ref: '#/components/schemas/EmailTemplate'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/sojourn/emails:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [Email templates and webhooks]
      operationId: listEmails
      summary: List the email templates that are in effect, including built-in ones
      responses:
        '200':
          description: The templates, and how this member delivers emails.
          content:
            application/json:
              schema:
                type: object
                required: [delivery, templates]
                properties:
                  delivery: {type: string, enum: [none, smtp, terminal]}
                  serverInFile: {type: boolean, description: Whether the member's configuration file overrides the stored SMTP server.}
                  templates:
                    type: array
                    items:
                      type: object
                      required: [name, revision, template, edited, optional]
                      properties:
                        name: {type: string}
                        revision: {type: string, description: Empty if the realm stores no template with this name.}
                        template: {type: object, additionalProperties: true}
                        builtIn: {type: object, additionalProperties: true, description: 'The built-in version, if there is one.'}
                        edited: {type: boolean, description: Whether the template differs from the built-in version.}
                        optional: {type: boolean, description: Whether the built-in version applies while the realm stores no template.}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [Email templates and webhooks]
      operationId: previewEmail
      summary: Preview an email template, or send it as a test email
      description: |
        Both actions render the template with sample values, and store nothing. `test` sends it to the caller's own address.
        It returns 409 without an SMTP server or an address, 429 after 10 emails in an hour, and 502 if the SMTP server refuses the email.
      parameters: [{name: _action, in: query, required: true, schema: {type: string, enum: [preview, test]}}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [template]
              properties:
                template: {$ref: '#/components/schemas/EmailTemplate'}
                language: {type: string}
                to: {type: string, description: The recipient of a test email. Only the operator can specify it.}
      responses:
        '200':
          description: The rendered email for `preview`, or the recipient for `test`.
          content:
            application/json:
              schema:
                type: object
                properties:
                  subject: {type: string}
                  text: {type: string}
                  html: {type: string}
                  to: {type: string}
                  delivery: {type: string, enum: [smtp, terminal]}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/emailTemplates/{name}:
    parameters: [{$ref: '#/components/parameters/Realm'}, {name: name, in: path, required: true, schema: {type: string}}]
    get:
      tags: [Email templates and webhooks]
      operationId: getEmailTemplate
      summary: Get an email template
      responses:
        '200':
          description: The email template.
          content: {application/json: {schema: {$ref: '#/components/schemas/EmailTemplate'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
    put:
      tags: [Email templates and webhooks]
      operationId: putEmailTemplate
      summary: Create or replace an email template
      parameters: [{$ref: '#/components/parameters/IfMatch'}, {$ref: '#/components/parameters/IfNoneMatch'}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/EmailTemplate'}}}}
      responses:
        '200':
          description: The email template was replaced.
          content: {application/json: {schema: {$ref: '#/components/schemas/EmailTemplate'}}}
        '201':
          description: The email template was created.
          content: {application/json: {schema: {$ref: '#/components/schemas/EmailTemplate'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      tags: [Email templates and webhooks]
      operationId: deleteEmailTemplate
      summary: Delete an email template
      parameters: [{$ref: '#/components/parameters/IfMatch'}]
      responses:
        '200':
          description: The deleted email template.
          content: {application/json: {schema: {$ref: '#/components/schemas/EmailTemplate'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/mailServers:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [Email templates and webhooks]
      operationId: listMailServers
      summary: List the stored SMTP server
      parameters: [{$ref: '#/components/parameters/QueryFilter'}]
      responses:
        '200':
          description: The SMTP server, if one is stored.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Page', properties: {result: {items: {$ref: '#/components/schemas/MailServer'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/mailServers/{name}:
    parameters: [{$ref: '#/components/parameters/Realm'}, {name: name, in: path, required: true, schema: {type: string}}]
    get:
      tags: [Email templates and webhooks]
      operationId: getMailServer
      summary: Get the stored SMTP server
      responses:
        '200': {description: The SMTP server., content: {application/json: {schema: {$ref: '#/components/schemas/MailServer'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
    put:
      tags: [Email templates and webhooks]
      operationId: putMailServer
      summary: Create or replace the stored SMTP server
      description: All realms share it. Only the top-level realm and the name `default` are allowed.
      parameters: [{$ref: '#/components/parameters/IfMatch'}, {$ref: '#/components/parameters/IfNoneMatch'}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/MailServer'}}}}
      responses:
        '200':
          description: The SMTP server was replaced.
          content: {application/json: {schema: {$ref: '#/components/schemas/MailServer'}}}
        '201':
          description: The SMTP server was created.
          content: {application/json: {schema: {$ref: '#/components/schemas/MailServer'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [Email templates and webhooks]
      operationId: testMailServer
      summary: Send a test email through an SMTP server without storing it
      description: It returns 429 after 10 test emails in an hour, and 502 if the SMTP server refuses the email.
      parameters:
        - {name: _action, in: query, required: true, schema: {type: string, enum: [test]}}
        - {name: to, in: query, required: true, schema: {type: string}, description: The recipient.}
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/MailServer'}}}}
      responses:
        '200':
          description: The SMTP server has accepted the email.
          content: {application/json: {schema: {type: object, properties: {to: {type: string}, delivery: {type: string, enum: [smtp]}}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      tags: [Email templates and webhooks]
      operationId: deleteMailServer
      summary: Delete the stored SMTP server
      parameters: [{$ref: '#/components/parameters/IfMatch'}]
      responses:
        '200': {description: The deleted SMTP server., content: {application/json: {schema: {$ref: '#/components/schemas/MailServer'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/agents:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [Agent profiles]
      operationId: listAgents
      summary: List agent profiles
      parameters: [{$ref: '#/components/parameters/QueryFilter'}]
      responses:
        '200':
          description: The profiles of all types.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Page', properties: {result: {items: {$ref: '#/components/schemas/Agent'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [Agent profiles]
      operationId: describeAgents
      summary: List the types of agent profiles, or all profiles
      parameters: [{name: _action, in: query, required: true, schema: {type: string, enum: [getAllTypes, nextdescendents]}}]
      responses:
        '200':
          description: The types for getAllTypes, and the profiles for nextdescendents.
          content: {application/json: {schema: {type: object, properties: {result: {type: array, items: {type: object, additionalProperties: true}}}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/agents/{type}:
    parameters: [{$ref: '#/components/parameters/Realm'}, {name: type, in: path, required: true, schema: {type: string}, description: 'IdentityGatewayAgent, J2EEAgent or WebAgent.'}]
    get:
      tags: [Agent profiles]
      operationId: listAgentsOfType
      summary: List the agent profiles of one type
      parameters: [{$ref: '#/components/parameters/QueryFilter'}]
      responses:
        '200':
          description: The profiles. PingAM's other types have none.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Page', properties: {result: {items: {$ref: '#/components/schemas/Agent'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/agents/{type}/{name}:
    parameters:
      - {$ref: '#/components/parameters/Realm'}
      - {name: type, in: path, required: true, schema: {type: string}, description: 'IdentityGatewayAgent, J2EEAgent or WebAgent.'}
      - {name: name, in: path, required: true, schema: {type: string}}
    get:
      tags: [Agent profiles]
      operationId: getAgent
      summary: Get an agent profile
      responses:
        '200': {description: The profile., content: {application/json: {schema: {$ref: '#/components/schemas/Agent'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
    put:
      tags: [Agent profiles]
      operationId: putAgent
      summary: Create or replace an agent profile
      description: A new password or status ends the agent's sessions. PingAM's other types of agent return 501.
      parameters: [{$ref: '#/components/parameters/IfMatch'}, {$ref: '#/components/parameters/IfNoneMatch'}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Agent'}}}}
      responses:
        '200': {description: The profile was replaced., content: {application/json: {schema: {$ref: '#/components/schemas/Agent'}}}}
        '201': {description: The profile was created., content: {application/json: {schema: {$ref: '#/components/schemas/Agent'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409': {$ref: '#/components/responses/Conflict'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      tags: [Agent profiles]
      operationId: deleteAgent
      summary: Delete an agent profile
      parameters: [{$ref: '#/components/parameters/IfMatch'}]
      responses:
        '200': {description: The deleted profile., content: {application/json: {schema: {$ref: '#/components/schemas/Agent'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/webhooks:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [Email templates and webhooks]
      operationId: listWebhooks
      summary: List webhooks
      parameters: [{$ref: '#/components/parameters/QueryFilter'}]
      responses:
        '200':
          description: The webhooks.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Page', properties: {result: {items: {$ref: '#/components/schemas/Webhook'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/webhooks/{name}:
    parameters: [{$ref: '#/components/parameters/Realm'}, {name: name, in: path, required: true, schema: {type: string}}]
    get:
      tags: [Email templates and webhooks]
      operationId: getWebhook
      summary: Get a webhook
      responses:
        '200': {description: The webhook., content: {application/json: {schema: {$ref: '#/components/schemas/Webhook'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
    put:
      tags: [Email templates and webhooks]
      operationId: putWebhook
      summary: Create or replace a webhook
      parameters: [{$ref: '#/components/parameters/IfMatch'}, {$ref: '#/components/parameters/IfNoneMatch'}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Webhook'}}}}
      responses:
        '200':
          description: The webhook was replaced.
          content: {application/json: {schema: {$ref: '#/components/schemas/Webhook'}}}
        '201':
          description: The webhook was created.
          content: {application/json: {schema: {$ref: '#/components/schemas/Webhook'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [Email templates and webhooks]
      operationId: testWebhook
      summary: Call a webhook with sample values
      description: It returns 429 after 30 tests in an hour, and 502 if the call fails.
      parameters:
        - {name: _action, in: query, required: true, schema: {type: string, enum: [test]}}
        - {name: to, in: query, schema: {type: string}, description: The recipient of a text message.}
      responses:
        '200': {description: The receiver has accepted the request., content: {application/json: {schema: {type: object}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      tags: [Email templates and webhooks]
      operationId: deleteWebhook
      summary: Delete a webhook
      parameters: [{$ref: '#/components/parameters/IfMatch'}]
      responses:
        '200': {description: The deleted webhook., content: {application/json: {schema: {$ref: '#/components/schemas/Webhook'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}

  /json/global-config/sojourn/members:
    get:
      tags: [Operations]
      operationId: listMembers
      summary: List cluster members
      responses:
        '200':
          description: The members, sorted by name.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Page', properties: {result: {items: {$ref: '#/components/schemas/Member'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}

  /json/global-config/sojourn/members/{id}:
    parameters: [{name: id, in: path, required: true, description: The `_id` of the member., schema: {type: string}}]
    post:
      tags: [Operations]
      operationId: runMemberAction
      summary: Remove or promote a member
      description: |
        - `remove`: Removes the member from the cluster permanently.
        - `promote`: Makes the member a voter.
      parameters: [{name: _action, in: query, required: true, schema: {type: string, enum: [remove, promote]}}]
      responses:
        '200':
          description: The change was committed.
          content: {application/json: {schema: {$ref: '#/components/schemas/Success'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}

  /json/global-config/sojourn/standby:
    post:
      tags: [Operations]
      operationId: promoteStandby
      summary: Promote the standby site
      description: Send the request to a standby member, with the operator token. The request is safe to repeat.
      parameters:
        - {name: _action, in: query, required: true, schema: {type: string, enum: [promote]}}
        - {name: force, in: query, description: Promote even if the primary site is alive., schema: {type: boolean}}
      responses:
        '200':
          description: The site is promoted and serves requests.
          content: {application/json: {schema: {$ref: '#/components/schemas/Promotion'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/publicUrls:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [Operations]
      operationId: listPublicUrls
      summary: List the stored public URL
      parameters: [{$ref: '#/components/parameters/QueryFilter'}]
      responses:
        '200':
          description: The public URL, if one is stored.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Page', properties: {result: {items: {$ref: '#/components/schemas/PublicUrl'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/publicUrls/{name}:
    parameters: [{$ref: '#/components/parameters/Realm'}, {name: name, in: path, required: true, schema: {type: string}}]
    get:
      tags: [Operations]
      operationId: getPublicUrl
      summary: Get the stored public URL
      responses:
        '200': {description: The public URL., content: {application/json: {schema: {$ref: '#/components/schemas/PublicUrl'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
    put:
      tags: [Operations]
      operationId: putPublicUrl
      summary: Create or replace the stored public URL
      description: >-
        All realms share it. Only the top-level realm and the name `default` are allowed. It returns 409 while a member of release 0.4.0 can
        belong to the cluster. With `keepAccess=true`, it returns 422 if the change could lock administrators out.
      parameters: [{$ref: '#/components/parameters/IfMatch'}, {name: keepAccess, in: query, schema: {type: boolean}}, {$ref: '#/components/parameters/IfNoneMatch'}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/PublicUrl'}}}}
      responses:
        '200':
          description: The public URL was replaced.
          content: {application/json: {schema: {$ref: '#/components/schemas/PublicUrl'}}}
        '201':
          description: The public URL was created.
          content: {application/json: {schema: {$ref: '#/components/schemas/PublicUrl'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [Operations]
      operationId: testPublicUrl
      summary: Check that a public URL leads to this cluster, without storing it
      description: It returns 502 with the reason if the member cannot reach the cluster at that URL.
      parameters: [{name: _action, in: query, required: true, schema: {type: string, enum: [test]}}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/PublicUrl'}}}}
      responses:
        '200': {description: The URL that was tested., content: {application/json: {schema: {$ref: '#/components/schemas/PublicUrl'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      tags: [Operations]
      operationId: deletePublicUrl
      summary: Delete the stored public URL
      parameters: [{$ref: '#/components/parameters/IfMatch'}, {name: keepAccess, in: query, schema: {type: boolean}}]
      responses:
        '200': {description: The deleted public URL., content: {application/json: {schema: {$ref: '#/components/schemas/PublicUrl'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/ldapDirectories:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [Operations]
      operationId: listLdapDirectories
      summary: List the stored LDAP directory
      parameters: [{$ref: '#/components/parameters/QueryFilter'}]
      responses:
        '200':
          description: The LDAP directory, if one is stored.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Page', properties: {result: {items: {$ref: '#/components/schemas/LdapDirectory'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/ldapDirectories/{name}:
    parameters: [{$ref: '#/components/parameters/Realm'}, {name: name, in: path, required: true, schema: {type: string}}]
    get:
      tags: [Operations]
      operationId: getLdapDirectory
      summary: Get the stored LDAP directory
      responses:
        '200': {description: The LDAP directory., content: {application/json: {schema: {$ref: '#/components/schemas/LdapDirectory'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Error'}
    put:
      tags: [Operations]
      operationId: putLdapDirectory
      summary: Create or replace the stored LDAP directory
      description: >-
        Only the name `default` is allowed. All operations on LDAP directories require an administrator of the top-level realm. It returns 409
        while a member of release 0.4.0 can belong to the cluster. In the top-level realm, it returns 422 unless the user in the parameter
        `administrator`, or else the caller, is an administrator after the change.
      parameters: [{$ref: '#/components/parameters/IfMatch'}, {name: administrator, in: query, schema: {type: string}}, {$ref: '#/components/parameters/IfNoneMatch'}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/LdapDirectory'}}}}
      responses:
        '200':
          description: The LDAP directory was replaced.
          content: {application/json: {schema: {$ref: '#/components/schemas/LdapDirectory'}}}
        '201':
          description: The LDAP directory was created.
          content: {application/json: {schema: {$ref: '#/components/schemas/LdapDirectory'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [Operations]
      operationId: testLdapDirectory
      summary: Test an LDAP directory without storing it
      parameters:
        - {name: _action, in: query, required: true, schema: {type: string, enum: [test]}}
        - {name: user, in: query, schema: {type: string}, description: A user to look up.}
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/LdapDirectory'}}}}
      responses:
        '200':
          description: The findings, as `sojourn ldap test` reports them.
          content:
            application/json:
              schema:
                type: object
                required: [responds, findings]
                properties:
                  responds: {type: boolean, description: Whether at least one server responds to searches.}
                  findings:
                    type: array
                    items:
                      type: object
                      properties: {verdict: {type: string, enum: [ok, warning, fault]}, check: {type: string}, text: {type: string}, remedy: {type: string}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      tags: [Operations]
      operationId: deleteLdapDirectory
      summary: Delete the stored LDAP directory
      parameters: [{$ref: '#/components/parameters/IfMatch'}, {name: administrator, in: query, schema: {type: string}}]
      responses:
        '200': {description: The deleted LDAP directory., content: {application/json: {schema: {$ref: '#/components/schemas/LdapDirectory'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        default: {$ref: '#/components/responses/Error'}

  /json/global-config/sojourn/setup:
    get:
      tags: [Operations]
      operationId: getSetup
      summary: Check which setup steps are done
      responses:
        '200':
          description: The state of the admin console's checklist for a new installation.
          content:
            application/json:
              schema:
                type: object
                required: [publicURL, email, administratorMFA, application, lastBackup]
                properties:
                  publicURL: {type: string, description: The origin of the public URL. It is empty if there is none.}
                  cookieDomains: {type: array, items: {type: string}, description: The domains of the session cookie that are in effect.}
                  inFile:
                    type: object
                    description: What the member's configuration file sets, and so overrides the stored documents.
                    properties:
                      publicURL: {type: boolean}
                      cookieDomains: {type: boolean}
                      ldapRealms: {type: array, items: {type: string}}
                  email: {type: boolean, description: Whether the member can send email.}
                  administratorMFA: {type: boolean, description: Whether the MFA policy of the top-level realm covers its administrators.}
                  application: {type: boolean, description: Whether any realm has an OAuth client.}
                  lastBackup: {type: [string, 'null'], format: date-time, description: When a backup was last downloaded from any member.}
                  certificate:
                    type: object
                    description: The HTTPS certificate, if the member uses ACME.
                    required: [due]
                    properties:
                      expires: {type: string, format: date-time, description: It is absent before the first certificate is issued.}
                      due: {type: boolean, description: Whether a certificate must be ordered and is not issued yet.}
                      nextAttempt: {type: string, format: date-time, description: 'The time of the renewal, or of the retry after a failure.'}
                      error: {type: string, description: The last failure since a certificate was issued.}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}

  /json/global-config/sojourn/keys:
    get:
      tags: [Operations]
      operationId: listKeys
      summary: List signing and encryption keys
      responses:
        '200':
          description: The key rings, without key material.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Page', properties: {result: {items: {$ref: '#/components/schemas/KeyRing'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [Operations]
      operationId: rotateKeys
      summary: Rotate keys
      parameters: [{name: _action, in: query, required: true, schema: {type: string, enum: [rotate]}}]
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                purposes: {type: array, items: {type: string}, description: Key rings to rotate. The default is all.}
                keep:
                  type: string
                  description: How long to accept the old keys, such as `24h`. The default is the lifetime of what they protect.
      responses:
        '200':
          description: The rotated key rings. All members use the new keys.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Page', properties: {result: {items: {$ref: '#/components/schemas/KeyRing'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}

  /json/global-config/sojourn/backup:
    get:
      tags: [Operations]
      operationId: createBackup
      summary: Download a backup
      responses:
        '200': {description: The backup., content: {application/octet-stream: {}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}
    post:
      tags: [Operations]
      operationId: restoreBackup
      summary: Restore a backup
      description: |
        Without `_action`, the backup replaces all data of the cluster.

        - `restoreRealm`: Restores one realm with its subrealms, or one user.
      parameters:
        - {name: _action, in: query, schema: {type: string, enum: [restoreRealm]}}
        - {name: realm, in: query, description: 'For `restoreRealm`: the realm path, such as `/alpha`.', schema: {type: string}}
        - {name: user, in: query, description: 'For `restoreRealm`: restore only this user.', schema: {type: string}}
        - name: 'yes'
          in: query
          description: 'For `restoreRealm`: apply the changes. Without it, the request is a dry run.'
          schema: {type: boolean}
      requestBody: {content: {application/octet-stream: {}}}
      responses:
        '200':
          description: The result.
          content:
            application/json:
              schema:
                anyOf: [{$ref: '#/components/schemas/Success'}, {title: restoreRealm, $ref: '#/components/schemas/RestoreReport'}]
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409': {$ref: '#/components/responses/Conflict'}
        default: {$ref: '#/components/responses/Error'}

  /json/global-config/sojourn/logins:
    get:
      tags: [Operations]
      operationId: listLogins
      summary: Search the login history of all realms
      parameters:
        - {name: id, in: query, description: Login ID or its prefix., schema: {type: string}}
        - {name: realm, in: query, description: Realm path., schema: {type: string}}
        - {name: tree, in: query, description: Journey name., schema: {type: string}}
        - {name: user, in: query, schema: {type: string}}
        - name: text
          in: query
          description: Part of a user name, or a login ID, request ID or client IP.
          schema: {type: string}
        - {name: failed, in: query, description: Return only failed logins., schema: {type: boolean}}
        - {name: node, in: query, description: Return only logins that completed the node with this ID., schema: {type: string}}
        - {name: nodeOutcome, in: query, description: The outcome that this node must have had., schema: {type: string}}
        - {name: version, in: query, description: Only logins that started on this version of the journey., schema: {type: integer, minimum: 1}}
        - {name: application, in: query, description: Only logins for this OAuth client ID or site origin., schema: {type: string}}
        - {name: from, in: query, description: Client IP or network., schema: {type: string}}
        - {name: since, in: query, schema: {type: string, format: date-time}}
        - {name: until, in: query, schema: {type: string, format: date-time}}
        - name: count
          in: query
          description: Return counts grouped by this field.
          schema: {type: string, enum: [journey, reason, user, client, member, realm, minute]}
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 1000, default: 50}}
      responses:
        '200':
          description: The logins, newest first, or their counts.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Page'
                properties:
                  result: {items: {anyOf: [{$ref: '#/components/schemas/Login'}, {$ref: '#/components/schemas/LoginCount'}]}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}

  /json/global-config/sojourn/figures:
    get:
      tags: [Operations]
      operationId: getLoginStatistics
      summary: Get login statistics of all realms
      responses:
        '200':
          description: The statistics of the last hour.
          content: {application/json: {schema: {$ref: '#/components/schemas/LoginStatistics'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/sojourn/logins:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [Operations]
      operationId: listRealmLogins
      summary: Search the login history of a realm and its subrealms
      parameters:
        - {name: id, in: query, description: Login ID or its prefix., schema: {type: string}}
        - {name: realm, in: query, description: Realm path., schema: {type: string}}
        - {name: tree, in: query, description: Journey name., schema: {type: string}}
        - {name: user, in: query, schema: {type: string}}
        - name: text
          in: query
          description: Part of a user name, or a login ID, request ID or client IP.
          schema: {type: string}
        - {name: failed, in: query, description: Return only failed logins., schema: {type: boolean}}
        - {name: node, in: query, description: Return only logins that completed the node with this ID., schema: {type: string}}
        - {name: nodeOutcome, in: query, description: The outcome that this node must have had., schema: {type: string}}
        - {name: version, in: query, description: Only logins that started on this version of the journey., schema: {type: integer, minimum: 1}}
        - {name: application, in: query, description: Only logins for this OAuth client ID or site origin., schema: {type: string}}
        - {name: from, in: query, description: Client IP or network., schema: {type: string}}
        - {name: since, in: query, schema: {type: string, format: date-time}}
        - {name: until, in: query, schema: {type: string, format: date-time}}
        - name: count
          in: query
          description: Return counts grouped by this field.
          schema: {type: string, enum: [journey, reason, user, client, member, realm, minute]}
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 1000, default: 50}}
      responses:
        '200':
          description: The logins, newest first, or their counts.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Page'
                properties:
                  result: {items: {anyOf: [{$ref: '#/components/schemas/Login'}, {$ref: '#/components/schemas/LoginCount'}]}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/sojourn/timeline:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [Operations]
      operationId: getUserTimeline
      summary: List a user's logins, refusals, emails and account changes
      parameters:
        - {name: user, in: query, required: true, schema: {type: string}}
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 1000, default: 50}}
      responses:
        '200':
          description: The events, newest first.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Page'
                properties: {result: {items: {$ref: '#/components/schemas/UserEvent'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/sojourn/figures:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [Operations]
      operationId: getRealmLoginStatistics
      summary: Get login statistics of a realm and its subrealms
      responses:
        '200':
          description: The statistics of the last hour.
          content: {application/json: {schema: {$ref: '#/components/schemas/LoginStatistics'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/realm-config/sojourn/journeys/{name}/counts:
    parameters: [{$ref: '#/components/parameters/Realm'}, {name: name, in: path, required: true, schema: {type: string}}]
    get:
      tags: [Operations]
      operationId: getJourneyCounts
      summary: Count the logins of a journey by node and outcome
      parameters:
        - name: since
          in: query
          description: Count only logins that started in the hour of this time, or later.
          schema: {type: string, format: date-time}
        - {name: version, in: query, description: Only logins that started on this version of the journey., schema: {type: integer, minimum: 1}}
        - {name: application, in: query, description: Only logins for this OAuth client ID or site origin., schema: {type: string}}
      responses:
        '200':
          description: The counts, summed over the members. They are zero for an unknown journey.
          content: {application/json: {schema: {$ref: '#/components/schemas/JourneyCounts'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Error'}

  /json/health/live:
    get:
      tags: [Health and server information]
      operationId: checkLiveness
      summary: Liveness check
      security: []
      responses:
        '200': {description: The member is running.}
        '503': {description: The member has failed. Restart it.}

  /json/health/ready:
    get:
      tags: [Health and server information]
      operationId: checkReadiness
      summary: Readiness check
      security: []
      responses:
        '200': {description: The member can serve requests.}
        '503':
          description: The member is not ready. The body, if present, gives the reason.
          content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}

  /isAlive.jsp:
    get:
      tags: [Health and server information]
      operationId: checkLivenessLegacy
      summary: Liveness check at the legacy PingAM path
      security: []
      responses:
        '200': {description: The member is running., content: {text/html: {schema: {type: string}}}}
        '503': {description: The member has failed., content: {text/html: {schema: {type: string}}}}

  /metrics:
    get:
      tags: [Health and server information]
      operationId: getMetrics
      summary: Get Prometheus metrics
      description: This path exists only if a metrics password is configured, or with `--dev`.
      security: [{metricsPassword: []}]
      responses:
        '200': {description: The metrics in the Prometheus text format., content: {text/plain: {schema: {type: string}}}}
        '401': {description: The user name or password is wrong., content: {text/plain: {schema: {type: string}}}}

  /metrics/prometheus:
    get:
      tags: [Health and server information]
      operationId: getMetricsAM
      summary: Get Prometheus metrics (PingAM path)
      description: This path exists only if a metrics password is configured, or with `--dev`.
      security: [{metricsPassword: []}]
      responses:
        '200': {description: The metrics in the Prometheus text format., content: {text/plain: {schema: {type: string}}}}
        '401': {description: The user name or password is wrong., content: {text/plain: {schema: {type: string}}}}

  /metrics/prometheus/0.0.4:
    get:
      tags: [Health and server information]
      operationId: getMetricsAMVersioned
      summary: Get Prometheus metrics (PingAM path)
      description: This path exists only if a metrics password is configured, or with `--dev`.
      security: [{metricsPassword: []}]
      responses:
        '200': {description: The metrics in the Prometheus text format., content: {text/plain: {schema: {type: string}}}}
        '401': {description: The user name or password is wrong., content: {text/plain: {schema: {type: string}}}}

  /json/metrics/prometheus:
    get:
      tags: [Health and server information]
      operationId: getMetricsAMLegacy
      summary: Get Prometheus metrics (PingAM path)
      description: This path exists only if a metrics password is configured, or with `--dev`.
      security: [{metricsPassword: []}]
      responses:
        '200': {description: The metrics in the Prometheus text format., content: {text/plain: {schema: {type: string}}}}
        '401': {description: The user name or password is wrong., content: {text/plain: {schema: {type: string}}}}

  /json/realms/{realm}/serverinfo/*:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [Health and server information]
      operationId: getServerInfo
      summary: Get the cookie name and other public settings
      description: The `*` is literal.
      security: []
      responses:
        '200': {description: The settings., content: {application/json: {schema: {$ref: '#/components/schemas/ServerInfo'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/serverinfo/cookieDomains:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [Health and server information]
      operationId: getCookieDomains
      summary: Get the domains of the session cookie
      security: []
      responses:
        '200':
          description: The domains.
          content:
            application/json:
              schema:
                type: object
                required: [_id, domains]
                properties: {_id: {type: string}, _rev: {type: string}, domains: {type: array, items: {type: string}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/serverinfo/proof:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [Health and server information]
      operationId: getClusterProof
      summary: Get the value by which the test of a public URL recognizes this cluster
      security: []
      parameters: [{name: challenge, in: query, schema: {type: string}}]
      responses:
        '200':
          description: A value that depends on the challenge and the cluster. It grants nothing.
          content: {application/json: {schema: {type: object, required: [proof], properties: {proof: {type: string}}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        default: {$ref: '#/components/responses/Error'}

  /json/realms/{realm}/serverinfo/version:
    parameters: [{$ref: '#/components/parameters/Realm'}]
    get:
      tags: [Health and server information]
      operationId: getVersion
      summary: Get the server version
      responses:
        '200':
          description: The version.
          content:
            application/json:
              schema:
                type: object
                required: [_id, version, fullVersion, revision, date]
                properties:
                  _id: {type: string}
                  _rev: {type: string}
                  version: {type: string, description: The PingAM version that Sojourn is compatible with.}
                  fullVersion: {type: string, description: Includes the Sojourn release.}
                  revision: {type: string}
                  date: {type: string}
        '400': {$ref: '#/components/responses/BadRequest'}
        '403':
          description: The request has no valid session.
          content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
        default: {$ref: '#/components/responses/Error'}

components:
  securitySchemes:
    sessionHeader:
      type: apiKey
      in: header
      name: iPlanetDirectoryPro
      description: A session token from `authenticate`. The header has the name of the session cookie (`cookie.name`).
    sessionCookie:
      type: apiKey
      in: cookie
      name: iPlanetDirectoryPro
      description: The session cookie. Under `/json`, a request that changes data also needs the header `X-Requested-With` or `Accept-API-Version`.
    operatorToken:
      type: http
      scheme: bearer
      description: The token that the `sojourn` command derives from the cluster secret. It has all roles in all realms. Administrative endpoints also accept the access token of a service client that has a role, with the scope `sojourn:admin`.
    clientSecret: {type: http, scheme: basic, description: The ID and secret of an OAuth client.}
    accessToken: {type: http, scheme: bearer, description: An OAuth 2.0 access token.}
    metricsPassword:
      type: http
      scheme: basic
      description: The user name and password from the `metrics` section of the configuration file.
  parameters:
    Realm:
      name: realm
      in: path
      required: true
      description: '`root` for the top-level realm, or the name of a realm directly below it.'
      schema: {type: string, default: root}
    QueryFilter:
      name: _queryFilter
      in: query
      required: true
      description: Filter, such as `mail eq "ann@example.com"`. Use `true` for all results.
      schema: {type: string}
    PageSize:
      name: _pageSize
      in: query
      description: Maximum number of results. The server can return fewer.
      schema: {type: integer, minimum: 1}
    PageCookie:
      name: _pagedResultsCookie
      in: query
      description: The `pagedResultsCookie` of the previous page.
      schema: {type: string}
    Fields: {name: _fields, in: query, description: Comma-separated fields to return., schema: {type: string}}
    IfMatch:
      name: If-Match
      in: header
      description: Apply the change only if the resource has this revision.
      schema: {type: string}
    IfNoneMatch:
      name: If-None-Match
      in: header
      description: Create the resource only if it does not exist.
      schema: {type: string, enum: ['*']}
    IncludeSecrets:
      name: includeSecrets
      in: query
      description: Return secret attributes instead of null.
      schema: {type: boolean}
    KeepAccess:
      name: keepAccess
      in: query
      description: If `true`, a change that could lock administrators out is refused with status 422 and the reason.
      schema: {type: boolean}
    RevokeSessions:
      name: revokeSessions
      in: query
      description: Revoke the user's sessions together with a password change or the removal of a device, whatever the realm's settings are.
      schema: {type: boolean}
    KeepSessions:
      name: keepSessions
      in: query
      description: Keep the sessions of the user after a password change.
      schema: {type: boolean}
  responses:
    BadRequest:
      description: The request is invalid, or the realm does not exist.
      content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
    Unauthorized:
      description: The request has no valid session.
      content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
    Forbidden:
      description: The caller lacks a role, a recent login or the CSRF header.
      content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
    NotFound:
      description: The resource does not exist.
      content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
    Conflict:
      description: The request conflicts with existing data.
      content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
    PreconditionFailed:
      description: '`If-Match` or `If-None-Match` does not match.'
      content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
    Unavailable:
      description: The member is overloaded or has no quorum. Retry later, or use another member.
      content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
      headers: {Retry-After: {description: Seconds to wait., schema: {type: string}}}
    Error:
      description: Another error, such as 405, 413, 415, 500, or 501 for an unknown `_action`.
      content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
    OAuthError:
      description: The request was refused.
      content: {application/json: {schema: {$ref: '#/components/schemas/OAuthError'}}}
    NoProvider:
      description: OpenID Connect is not enabled for the realm. `sojourn clients add` enables it.
      content: {application/json: {schema: {$ref: '#/components/schemas/OAuthError'}}}
  schemas:
    Error:
      type: object
      description: An error from an endpoint under `/json`.
      required: [code, reason, message]
      properties:
        code: {type: integer, description: HTTP status code.}
        reason: {type: string, description: HTTP reason phrase.}
        message: {type: string}
        detail:
          type: object
          description: Depends on the error. Examples are `errorCode`, `failureUrl`, `role`, `freshLogin` and `validAttributes`.
          properties:
            code: {description: 'Why the request was refused: `invalid`, `taken` or `unknownRealm`. Later releases may add codes. In a failed login, the journey defines this key.'}
            field: {description: 'The name of the refused value, such as `username` or `journeys.replicas`.'}
            problem: {description: 'What is wrong with that value, without its name.'}
    ErrorV1:
      type: object
      description: An error from version 1 of `authenticate`.
      required: [errorMessage]
      properties: {errorMessage: {type: string}}
      additionalProperties: true
    OAuthError:
      type: object
      description: An error from an endpoint under `/oauth2` (RFC 6749, section 5.2).
      required: [error, error_description]
      properties:
        error: {type: string, description: 'Error code, such as `invalid_grant`.'}
        error_description: {type: string}
        error_hint: {type: string, description: 'The next step, for some errors.'}
    Page:
      type: object
      description: One page of query results.
      required: [result, resultCount, pagedResultsCookie, totalPagedResultsPolicy, totalPagedResults, remainingPagedResults]
      properties:
        result: {type: array, items: {type: object}}
        resultCount: {type: integer, description: Number of results in this page.}
        pagedResultsCookie:
          type: [string, 'null']
          description: Send this value as `_pagedResultsCookie` to get the next page. It is null on the last page.
        totalPagedResultsPolicy: {type: string, enum: [NONE]}
        totalPagedResults: {type: integer, description: 'Always -1, because totals are not counted.'}
        remainingPagedResults: {type: integer, description: Always -1.}
    Group:
      type: object
      required: [_id, _rev]
      properties:
        _id: {type: string, description: The name of the group.}
        _rev: {type: string, description: Adding or removing members does not change the revision.}
        username: {type: string, description: The name of the group.}
        realm: {type: string}
        cn: {type: array, items: {type: string}}
        description: {type: string}
        members:
          type: object
          description: Omitted in lists, and for a group with more than 1,000 members.
          properties: {uniqueMember: {type: array, items: {type: string}}}
        _stableId: {type: string, description: A UUID that survives a rename. Omitted if the group exists only as a value of `isMemberOf`.}
        _memberCount: {type: integer}
        _role: {type: string, enum: [reader, support, administrator], description: The role that the realm settings give the members.}
        _deleting: {type: boolean, description: True while the group is being deleted.}
        _renamingTo: {type: string, description: The new name while the group is being renamed.}
    GroupInput:
      type: object
      properties:
        username: {type: string, description: The name of the group.}
        description: {type: string, description: 'One line of at most 1,024 bytes.'}
        members:
          type: object
          description: Replaces the members. Neither the list nor the group may have more than 1,000 members.
          properties: {uniqueMember: {type: array, items: {type: string, description: 'A username, or a DN such as `uid=bob,ou=people`.'}}}
        uniquemember: {type: array, items: {type: string}, description: Same as `members.uniqueMember`.}
        _stableId: {type: string, description: The UUID for a group that has none yet.}
    Membership:
      type: object
      required: [_id]
      properties:
        _id: {type: string, description: 'The username in a list of members, and the group name in a list of groups.'}
        username: {type: string}
        groupname: {type: string}
        _providers: {type: array, items: {type: string}, description: The identity providers that grant the membership.}
        _fullName: {type: string, description: The member's full name.}
        _email: {type: string, description: The member's first email address.}
    PolicyResourceType:
      type: object
      required: [name, patterns]
      properties:
        _id: {type: string}
        _rev: {type: string, description: 'Revision, for the If-Match header.'}
        description: {type: [string, 'null']}
        createdBy: {type: string}
        creationDate: {type: integer}
        lastModifiedBy: {type: string}
        lastModifiedDate: {type: integer}
        uuid: {type: string}
        name: {type: string}
        patterns: {type: array, items: {type: string}}
        actions: {type: object, additionalProperties: {type: boolean}}
    PolicySet:
      type: object
      properties:
        _id: {type: string}
        _rev: {type: string, description: 'Revision, for the If-Match header.'}
        description: {type: [string, 'null']}
        createdBy: {type: string}
        creationDate: {type: integer}
        lastModifiedBy: {type: string}
        lastModifiedDate: {type: integer}
        name: {type: string}
        displayName: {type: [string, 'null']}
        resourceTypeUuids: {type: array, items: {type: string}}
        applicationType: {type: string}
        entitlementCombiner: {type: string, description: Only DenyOverride is supported.}
        editable: {type: boolean}
        attributeNames: {type: array, items: {type: string}}
        subjects: {type: array, items: {type: string}, description: 'Stored, but not enforced.'}
        conditions: {type: array, items: {type: string}, description: 'Stored, but not enforced.'}
    Policy:
      type: object
      required: [resources]
      properties:
        _id: {type: string}
        _rev: {type: string, description: 'Revision, for the If-Match header.'}
        description: {type: [string, 'null']}
        createdBy: {type: string}
        creationDate: {type: string}
        lastModifiedBy: {type: string}
        lastModifiedDate: {type: string}
        name: {type: string}
        active: {type: boolean, default: false}
        applicationName: {type: string, default: iPlanetAMWebAgentService, description: The policy set.}
        resourceTypeUuid: {type: string, description: The default is the built-in type URL.}
        resources: {type: array, items: {type: string}}
        actionValues: {type: object, additionalProperties: {type: boolean}}
        subject: {type: object, additionalProperties: true}
        condition: {type: object, additionalProperties: true}
        resourceAttributes: {type: array, items: {type: object, additionalProperties: true}}
    PolicyRequest:
      type: object
      required: [resources]
      properties:
        resources: {type: array, maxItems: 1000, items: {type: string}}
        application: {type: string, default: iPlanetAMWebAgentService, description: The policy set.}
        subject:
          type: object
          description: The default is the caller.
          properties:
            ssoToken: {type: string}
            claims: {type: object, additionalProperties: true}
            jwt: {type: string, description: Its signature is not checked.}
        environment: {type: object, additionalProperties: {type: array, items: {type: string}}}
    PolicyDecision:
      type: object
      required: [resource, actions, attributes, advices, ttl]
      properties:
        resource: {type: string}
        actions: {type: object, additionalProperties: {type: boolean}, description: An action that is missing is not allowed.}
        attributes: {type: object, additionalProperties: {type: array, items: {type: string}}}
        advices: {type: object, additionalProperties: {type: array, items: {type: string}}}
        ttl: {type: integer, format: int64, description: The Unix time in milliseconds until which the decision may be cached.}
    ForwardAuthApp:
      type: object
      required: [url]
      properties:
        _id: {type: string}
        _rev: {type: string, description: 'Revision, for the If-Match header.'}
        _type: {$ref: '#/components/schemas/ResourceType'}
        url: {type: string, description: The start page. Users may return to any page of its origin after a login.}
        name: {type: string, description: The name that users see.}
        allowedGroups: {type: array, items: {type: string}, description: 'Without it, every user of the realm may use the application.'}
        requireMfa: {type: boolean}
        rules:
          type: array
          description: A request must meet every rule that covers it.
          items:
            type: object
            required: [path]
            properties:
              path: {type: string, description: It covers itself and everything below it.}
              methods: {type: array, items: {type: string, enum: [GET, HEAD, POST, PUT, PATCH, DELETE, OPTIONS]}}
              allowedGroups: {type: array, items: {type: string}}
              requireMfa: {type: boolean}
              deny: {type: boolean}
        policySet: {type: string, description: A policy set that must also allow each request.}
        allowAmbiguousPaths: {type: boolean}
    GroupUsage:
      type: object
      required: [requiresMfa, applicationCount]
      properties:
        role: {type: string, enum: [administrator, support, reader], description: The role that the realm's settings give the members.}
        requiresMfa: {type: boolean, description: Whether the setting mfa.groups lists the group.}
        applicationCount: {type: integer, description: The number of active applications that list the group as an allowed group.}
        applications:
          type: array
          description: The first 100 of those applications.
          items: {type: object, properties: {_id: {type: string}, name: {type: string}, forwardAuth: {type: boolean}}}
        identityProviders: {type: array, items: {type: string}, description: The identity providers that map one of their groups to the group.}
    Success: {type: object, required: [success], properties: {success: {type: boolean}}}
    BooleanResult: {type: object, required: [result], properties: {result: {type: boolean}}}
    Empty: {type: object, maxProperties: 0}
    ResourceType:
      type: object
      required: [_id]
      properties: {_id: {type: string}, name: {type: string}, collection: {type: boolean}, version: {type: string}}
    CallbackValue:
      type: object
      required: [name]
      properties: {name: {type: string}, value: {type: [string, number, boolean, array, object, 'null']}}
    Callback:
      type: object
      description: One prompt or message of a login step.
      required: [type]
      properties:
        type: {type: string, description: 'Callback type, such as `NameCallback` or `PasswordCallback`.'}
        output:
          type: array
          items: {$ref: '#/components/schemas/CallbackValue'}
          description: Data to display. You can omit it in a request.
        input:
          type: array
          items: {$ref: '#/components/schemas/CallbackValue'}
          description: Fields to fill in. Set each `value`, and keep each `name`.
        _id: {type: integer}
    Step:
      type: object
      description: One step of a login. Fill in the callbacks and send the object back.
      required: [authId, callbacks]
      properties:
        authId: {type: string, description: Signed token that identifies the login and its step.}
        callbacks: {type: array, items: {$ref: '#/components/schemas/Callback'}}
        stage: {type: string, description: Layout hint from the page node.}
        header: {type: string}
        description: {type: string}
        template: {type: string}
    StepAnswer:
      type: object
      description: The previous step with its inputs filled in. Send no body to start a login.
      properties: {authId: {type: string}, callbacks: {type: array, items: {$ref: '#/components/schemas/Callback'}}}
      additionalProperties: true
    LoginSuccess:
      type: object
      description: A completed login.
      required: [successUrl, realm]
      properties:
        tokenId:
          type: string
          description: Session token. It is absent with `noSession=true`, and empty if the request's session already satisfies the journey.
        successUrl: {type: string}
        realm: {type: string}
      additionalProperties: true
    Subject: {type: object, required: [name], properties: {type: {type: string, enum: [user]}, name: {type: string}}}
    TransactionRequest:
      type: object
      required: [type, value]
      properties:
        type: {type: string, enum: [service]}
        value: {type: string, description: Journey name.}
        subject: {$ref: '#/components/schemas/Subject'}
        data: {type: object, description: Initial state for the journey.}
        allowRetry: {type: boolean, description: Whether the user can try again after a failed login.}
        trackingId: {type: string, description: ID for the audit log.}
        session: {type: string, description: Handle of the session in which the transaction must be authorized.}
    Transaction:
      type: object
      required: [state, result, auditTrackingIds, type, value, sessionProperties]
      properties:
        state: {type: string, enum: [CREATED, IN_PROGRESS, COMPLETED]}
        result: {type: string, enum: [UNKNOWN, APPROVED, DENIED]}
        auditTrackingIds: {type: array, items: {type: string}}
        type: {type: string, enum: [service]}
        value: {type: string, description: Journey name.}
        subject: {$ref: '#/components/schemas/Subject'}
        sessionProperties: {type: object, additionalProperties: {type: string}}
    SessionValidation:
      type: object
      required: [valid]
      properties:
        valid: {type: boolean}
        sessionUid: {type: string, description: ID of the session in the audit log.}
        uid: {type: string, description: User name.}
        realm: {type: string}
    Session:
      type: object
      required: [username, universalId, realm, latestAccessTime, maxIdleExpirationTime, maxSessionExpirationTime]
      properties:
        username: {type: string}
        universalId: {type: string}
        realm: {type: string}
        sessionHandle:
          type: string
          description: Identifies the session for `logoutByHandle`, but is not a credential. Lists and versions before 4.0 have it.
        latestAccessTime: {type: string, format: date-time}
        maxIdleExpirationTime: {type: string, format: date-time}
        maxSessionExpirationTime: {type: string, format: date-time}
        properties:
          type: object
          additionalProperties: {type: string}
          description: The session properties that the realm exposes. Requires version 4.0 or later.
        creationTime: {type: string, format: date-time, description: Only in lists.}
        clientAddress: {type: string, description: Client IP of the login. Only in lists.}
        device: {type: string, description: Browser and operating system. Only in lists.}
    SessionTimes:
      type: object
      required: [uid, realm, idletime, maxidletime, maxsessiontime, maxtime]
      properties:
        uid: {type: string}
        realm: {type: string}
        idletime: {type: integer, description: Seconds since the last access.}
        maxidletime: {type: integer, description: Idle timeout in minutes.}
        maxsessiontime: {type: integer, description: Maximum lifetime in minutes.}
        maxtime: {type: integer, description: Seconds until the session expires.}
    SessionProperties: {type: object, additionalProperties: {type: string}, description: Session properties by name.}
    SessionRequest:
      type: object
      description: The fields depend on the action. To update properties, send them as additional fields.
      properties:
        tokenId: {type: string, description: The session to act on. The default is the caller's session.}
        sessionHandles: {type: array, items: {type: string}, description: For `logoutByHandle`.}
        username: {type: string, description: For `logoutByUser`.}
        properties: {type: array, items: {type: string}, description: 'Property names, for `getProperty` and `deleteProperty`.'}
      additionalProperties: {type: string}
    User:
      type: object
      description: A user. Every other field is a profile attribute, such as `mail`, `cn`, `givenName` or `sn`.
      required: [_id]
      properties:
        _id: {type: string, description: User name.}
        _rev: {type: string, description: 'Revision, for the If-Match header.'}
        username: {type: string}
        realm: {type: string}
        inetUserStatus: {type: array, items: {type: string, enum: [Active, Inactive]}}
        _admin: {type: boolean, description: Whether the user administers all realms.}
        _role: {type: string, enum: [administrator, support, reader], description: The user's highest role.}
        _stableId: {type: string, description: Permanent ID of the account. It is returned only if `_fields` names it.}
        _account:
          type: object
          description: What decides whether the user can sign in. It is returned only if `_fields` names it, as in `_fields=*,_account`.
          properties:
            hasPassword: {type: boolean}
            invitable: {type: boolean, description: 'The account is enabled and has no password, passkey, bound device or linked identity provider.'}
            invitation: {type: object, description: The pending invitation., properties: {expires: {type: string, format: date-time}, emailedTo: {type: string}}}
            lockedOut: {type: boolean, description: The status is Inactive because of wrong passwords.}
            ldap: {type: boolean, description: The user is in an LDAP directory.}
            expired: {type: boolean, description: The account has expired in the LDAP directory.}
            passwordExpired: {type: boolean, description: The LDAP directory requires a new password.}
            passwordReadOnly: {type: boolean, description: The password can be changed only in the LDAP directory.}
        _lockedUntil: {type: string, format: date-time, description: End of the current lockout.}
        _codeLocks:
          type: object
          additionalProperties: {type: string, format: date-time}
          description: End of the lockout of each authenticator that is locked after wrong codes.
        _passwordReadOnly: {type: boolean, description: Tells signed-in users that their password can be changed only in the LDAP directory.}
        _noPassword: {type: boolean, description: Tells signed-in users that their account has no password.}
      additionalProperties: {type: array, items: {type: string}}
    UserInput:
      type: object
      description: Every other field is a profile attribute.
      properties:
        username: {type: string, description: Required for `create` and `import`.}
        userpassword: {type: string, description: New password.}
        _hash: {type: string, description: 'Password hash, instead of `userpassword`.'}
        inetUserStatus:
          type: [string, array]
          items: {type: string}
          description: '`Active` or `Inactive`. `Active` also unlocks the account.'
        _admin: {type: boolean}
      additionalProperties: {type: [string, number, boolean, array, 'null']}
    PatchOperation:
      type: object
      required: [operation, field]
      properties:
        operation: {type: string, enum: [add, replace, remove]}
        field: {type: string, description: Attribute name or JSON pointer.}
        value: {type: [string, array], items: {type: string}}
    ImportError: {type: object, required: [line, message], properties: {line: {type: integer}, message: {type: string}}}
    ImportReport:
      type: object
      required: [created, replaced, existing, failed]
      properties:
        created: {type: integer}
        replaced: {type: integer, description: Existing users that were overwritten.}
        existing: {type: integer, description: Existing users that were left unchanged.}
        failed: {type: integer}
        errors: {type: [array, 'null'], items: {$ref: '#/components/schemas/ImportError'}, description: The first 20 errors.}
    SessionUser:
      type: object
      required: [id, realm, dn, successURL, fullLoginURL]
      properties:
        id: {type: string}
        realm: {type: string}
        dn: {type: string}
        successURL: {type: string}
        fullLoginURL: {type: string}
    Invitation:
      type: object
      required: [expires]
      properties:
        expires: {type: string, format: date-time}
        emailedTo: {type: string, description: The address to which the link was sent.}
        emailState: {type: string, enum: [queued, sent, failed], description: '`sent` means that the mail server has accepted the email. Absent if the link was not emailed, or was emailed by release 0.4.0.'}
        emailError: {type: string, description: The last failure to send the email.}
        link: {type: string, description: 'The link, only in the response to `invite` and only if no email was sent.'}
    Application:
      type: object
      description: An OAuth client that the user has granted access.
      required: [_id, name, scopes, givenDateTime]
      properties:
        _id: {type: string, description: Client ID.}
        _rev: {type: string}
        name: {type: string}
        scopes: {type: object, additionalProperties: {type: string}, description: Display text of each granted scope.}
        givenDateTime: {type: string, format: date-time}
        expiryDateTime: {type: [string, 'null'], format: date-time, description: Always null.}
    AccessList:
      type: object
      required: [applications, more]
      properties:
        more: {type: boolean, description: Further clients match.}
        lacksMethod: {type: boolean, description: Whether the realm has disabled every method with which the user could sign in.}
        applications:
          type: array
          items:
            type: object
            required: [_id, name, allowed]
            properties:
              _id: {type: string}
              name: {type: string}
              allowed: {type: boolean}
              dependsOnPage: {type: boolean, description: Whether rules or policies may refuse some of the application's pages.}
              reason: {type: string, description: 'Why access is refused, or what the login must include.'}
    UserEvent:
      type: object
      required: [time, kind, realm, user, text, failed]
      properties:
        time: {type: string, format: date-time}
        kind: {type: string, enum: [login, access, refusal, email, change, gap]}
        realm: {type: string}
        user: {type: string}
        text: {type: string, description: What has happened. The wording may change.}
        failed: {type: boolean}
        application: {type: string, description: OAuth client ID or site.}
        author: {type: string, description: Who made a change.}
        login: {$ref: '#/components/schemas/Login'}
    LinkedProvider:
      type: object
      required: [_id, name]
      properties:
        _id: {type: string, description: Name of the identity provider.}
        name: {type: string, description: Display name.}
    Authenticator:
      type: object
      description: An enrolled second factor. Secrets are never returned. Other fields depend on the kind.
      required: [_id]
      properties:
        _id: {type: string}
        _rev: {type: string}
        uuid: {type: string}
        deviceName: {type: string}
        createdDate: {type: integer, description: Milliseconds since 1970.}
        lastAccessDate: {type: integer, description: Milliseconds since 1970.}
        recoveryCodesLeft: {type: integer}
      additionalProperties: true
    DeviceProfile:
      type: object
      description: A remembered device.
      required: [_id]
      properties:
        _id: {type: string}
        _rev: {type: string}
        identifier: {type: string}
        alias: {type: string}
        lastSelectedDate: {type: integer, description: Milliseconds since 1970.}
        metadata: {type: object}
        location: {type: object}
      additionalProperties: true
    Realm:
      type: object
      required: [name]
      properties:
        _id: {type: string, description: The realm path in base64url.}
        _rev: {type: string, description: 'Revision, for the If-Match header.'}
        name: {type: string}
        parentPath: {type: [string, 'null'], description: Path of the parent realm. It is null for the top-level realm.}
        active: {type: boolean, description: Must be true.}
        aliases: {type: array, items: {type: string}, description: Alternative names and host names.}
    Settings:
      type: object
      description: A settings document. realm-settings.md lists the fields of each service.
      properties:
        _id: {type: string}
        _rev: {type: string, description: 'Revision, for the If-Match header.'}
        _type: {$ref: '#/components/schemas/ResourceType'}
      additionalProperties: true
    ConfigChange:
      type: object
      required: [_id, time, realm, via, objects]
      properties:
        _id: {type: string}
        time: {type: string, format: date-time}
        realm: {type: string}
        author: {type: string, description: 'A username, or `operator` for the cluster secret.'}
        authorRealm: {type: string}
        via: {type: string, enum: [console, cli, rest, files, login, server]}
        transactionId: {type: string}
        merged: {type: integer, description: The number of changes that this entry summarizes.}
        removedBefore: {type: integer, description: The number of the realm's earlier changes that were removed because the history was full.}
        objects: {$ref: '#/components/schemas/ChangedObjects'}
    Configuration:
      type: object
      required: [documents]
      properties:
        documents:
          type: array
          items:
            type: object
            required: [kind, realm, id]
            properties:
              kind: {type: string, description: 'The kind of document, such as `settings` or `client`.'}
              realm: {type: string, description: The realm that stores it. Realms and global settings are stored in `/`.}
              id: {type: string}
              body: {type: object, additionalProperties: true, description: 'The document. A realm without one is only created if it is missing.'}
              omitted: {type: array, items: {type: string}, description: The secrets that an exported body lacks.}
        realms: {type: array, items: {type: string}, description: The realms whose other documents are left over.}
        global: {type: boolean, description: Whether the other global settings are left over.}
    Remarks:
      type: array
      items:
        type: object
        required: [kind, realm, id, message]
        properties:
          kind: {type: string}
          realm: {type: string}
          id: {type: string}
          attribute: {type: string, description: The dotted path of the value concerned.}
          message: {type: string}
    ChangedObjects:
      type: array
      items:
        type: object
        required: [kind, id, operation]
        properties:
          kind: {type: string}
          id: {type: string}
          name: {type: string}
          operation: {type: string, enum: [created, modified, deleted, restored]}
          incomplete: {type: boolean, description: Changed fields were left out to save space.}
          fields:
            type: array
            items:
              type: object
              required: [path]
              properties:
                path: {type: string}
                before: {type: [string, number, boolean, array]}
                after: {type: [string, number, boolean, array]}
                secret: {type: boolean, description: The values are withheld.}
                excerpt: {type: boolean, description: 'The values were too long, so `before` and `after` list only the removed and added lines.'}
    Job:
      type: object
      required: [_id, kind, realm, state, subject, destination, created, attempts, retryable]
      properties:
        _id: {type: string}
        kind: {type: string}
        realm: {type: string}
        state: {type: string, enum: [pending, failed]}
        subject: {type: string, description: 'Whom or what the job is about, such as a username. It may be empty.'}
        destination: {type: string, description: 'The mail server, webhook or OAuth client that the job calls.'}
        created: {type: string, format: date-time}
        attempts: {type: integer, description: The number of failed attempts.}
        error: {type: string, description: The last failure.}
        nextAttempt: {type: string, format: date-time}
        retryable: {type: boolean, description: False once the job has expired.}
    LogoutStatus:
      type: object
      required: [_id, uri, pending, failures]
      properties:
        _id: {type: string, description: The client ID.}
        uri: {type: string}
        problem: {type: string, description: Why the server refuses to call the URI. Absent if the URI is allowed.}
        pending: {type: integer, description: The number of notifications that wait for their first attempt or for a retry.}
        failures:
          type: array
          description: The latest 100 notifications of the last 7 days whose last attempt has failed, newest first.
          items:
            type: object
            required: [user, endedAt, attempts, error]
            properties:
              user: {type: string}
              endedAt: {type: string, format: date-time}
              attempts: {type: integer}
              nextAttempt: {type: string, format: date-time, description: Absent if the notification has been abandoned.}
              error: {type: string}
    EffectiveSetting:
      type: object
      required: [_id, document, setting, value, origin]
      properties:
        _id: {type: string}
        document: {type: string}
        setting: {type: string}
        value: {type: [string, number, boolean, array, object, 'null']}
        origin:
          type: string
          enum: [default, process, global, realm]
          description: Where the value comes from. `process` is the configuration file.
        inherited:
          type: object
          description: What would apply if the setting were reset. Present if the setting is set at the listed level.
          properties:
            value: {type: [string, number, boolean, array, object, 'null']}
            origin: {type: string, enum: [default, process, global]}
    JourneyNode:
      type: object
      required: [nodeType]
      properties:
        nodeType: {type: string}
        displayName: {type: string}
        connections: {type: object, additionalProperties: {type: string}, description: ID of the next node for each outcome.}
        x: {type: number}
        y: {type: number}
      additionalProperties: true
    AuthChain:
      type: object
      properties:
        _id: {type: string}
        _rev: {type: string, description: 'Revision, for the If-Match header.'}
        _type: {$ref: '#/components/schemas/ResourceType'}
        authChainConfiguration:
          type: array
          maxItems: 16
          items:
            type: object
            required: [module, criteria]
            properties:
              module: {type: string}
              criteria: {type: string, enum: [REQUISITE, REQUIRED, SUFFICIENT, OPTIONAL]}
              options: {type: object, additionalProperties: {type: string}}
        loginSuccessUrl: {type: array, items: {type: string}}
        loginFailureUrl: {type: array, items: {type: string}}
        loginPostProcessClass: {type: array, items: {type: string}, description: No effect.}
    AuthModule:
      type: object
      description: The settings depend on the type, and have PingAM's names. Secrets are null in responses.
      additionalProperties: true
      properties:
        _id: {type: string}
        _rev: {type: string, description: 'Revision, for the If-Match header.'}
        _type: {$ref: '#/components/schemas/ResourceType'}
    AuthModuleSummary:
      type: object
      properties:
        _id: {type: string}
        _rev: {type: string}
        type: {type: string, enum: [datastore, ldap, activedirectory, application, hotp, authenticatoroath, persistentcookie]}
        typeDescription: {type: string}
    Journey:
      type: object
      description: A journey, which PingAM calls a tree. It refers to its nodes by ID.
      required: [entryNodeId, nodes]
      properties:
        _id: {type: string, description: Journey name.}
        _rev: {type: string, description: 'Revision, for the If-Match header.'}
        description: {type: [string, 'null']}
        enabled: {type: boolean}
        entryNodeId: {type: string}
        nodes: {type: object, additionalProperties: {$ref: '#/components/schemas/JourneyNode'}}
        innerTreeOnly: {type: boolean, description: Whether only other journeys can call this journey.}
        mustRun: {type: boolean, description: Whether the journey runs for users who already have a session.}
        noSession: {type: boolean, description: Whether the journey ends without a session.}
        transactionalOnly: {type: boolean}
        staticNodes: {type: object, description: Editor positions.}
        uiConfig: {type: object}
      additionalProperties: true
    JourneyAttachment:
      type: object
      description: The draft or the test file of a journey.
      required: [_id, _rev, author, time]
      properties:
        _id: {type: string, description: The journey's name.}
        _rev: {type: string}
        author: {type: string, description: 'The user who made the last write, or `operator` for the cluster secret.'}
        time: {type: string, format: date-time}
        content:
          description: An object for a draft, and a string for a test file. Lists and the responses to writes omit it.
          anyOf: [{type: object, additionalProperties: true}, {type: string}]
    AdministratorLockout:
      type: object
      description: How a change affects the journeys with which administrators sign in.
      properties:
        journeys: {type: array, items: {type: string}, description: The journeys for signing in that change.}
        problems: {type: array, items: {type: string}, description: What would newly prevent administrators from signing in.}
        certain: {type: boolean, description: The problems lock administrators out.}
        undoVersion: {type: integer, description: The version to roll back to. It is absent for a new journey.}
    ImportedJourney:
      type: object
      required: [_id, version]
      properties:
        _id: {type: string}
        version: {type: integer, description: 'The new version, or 0 if the journey already had that content.'}
        affectedJourneys: {type: array, items: {type: string}, description: The other journeys that share a changed script or node.}
        warnings: {type: array, items: {type: string}, description: 'Errors in scripts, and secrets that are lost.'}
        lockout: {$ref: '#/components/schemas/AdministratorLockout'}
    JourneyExport:
      type: object
      description: One journey with its dependencies, in the export format of the frodo CLI.
      properties:
        tree: {$ref: '#/components/schemas/Journey'}
        nodes: {type: object, additionalProperties: {$ref: '#/components/schemas/Node'}}
        innerNodes:
          type: object
          additionalProperties: {$ref: '#/components/schemas/Node'}
          description: Nodes inside page nodes.
        scripts: {type: object}
        emailTemplates: {type: object}
        socialIdentityProviders: {type: object}
      additionalProperties: true
    Outcome: {type: object, required: [id, displayName], properties: {id: {type: string}, displayName: {type: string}}}
    Node:
      type: object
      description: A node. Every other field is an attribute of its type. nodes.md lists the attributes.
      properties:
        _id: {type: string, description: UUID.}
        _rev: {type: string, description: 'Revision, for the If-Match header.'}
        _type: {$ref: '#/components/schemas/ResourceType'}
        _outcomes: {type: array, items: {$ref: '#/components/schemas/Outcome'}}
      additionalProperties: true
    NodeType:
      type: object
      required: [_id, name]
      properties:
        _id: {type: string}
        name: {type: string}
        collection: {type: boolean}
        help: {type: string}
        tags: {type: array, items: {type: string}}
        metadata: {type: object}
    NodeAttribute:
      type: object
      required: [title, description, type, required]
      properties:
        title: {type: string}
        description: {type: string}
        type: {type: string}
        required: {type: boolean}
        propertyOrder: {type: integer}
        default: {type: [string, number, boolean, array, object, 'null']}
        enum: {type: array, items: {type: string}}
      additionalProperties: true
    NodeSchema:
      type: object
      required: [type, properties]
      properties:
        type: {type: string, enum: [object]}
        properties: {type: object, additionalProperties: {$ref: '#/components/schemas/NodeAttribute'}}
      additionalProperties: true
    NodeVersion: {type: object, required: [version], properties: {version: {type: string}, changelog: {type: string}}}
    Script:
      type: object
      required: [script]
      properties:
        _id: {type: string, description: UUID.}
        _rev: {type: string, description: 'Revision, for the If-Match header.'}
        name: {type: string, description: Unique in the realm. Required to store the script.}
        description: {type: [string, 'null']}
        script: {type: string, description: Source code in base64.}
        language: {type: string, description: '`JAVASCRIPT`.'}
        context: {type: string, description: 'Script type, such as `AUTHENTICATION_TREE_DECISION_NODE`.'}
        evaluatorVersion: {type: string, description: '`1.0` or `2.0`.'}
        createdBy: {type: string}
        creationDate: {type: integer, description: Milliseconds since 1970.}
        lastModifiedBy: {type: string}
        lastModifiedDate: {type: integer, description: Milliseconds since 1970.}
      additionalProperties: true
    ScriptError:
      type: object
      required: [line, column, message]
      properties: {line: {type: integer}, column: {type: integer}, message: {type: string}}
    ScriptValidation:
      type: object
      required: [success]
      properties: {success: {type: boolean}, errors: {type: array, items: {$ref: '#/components/schemas/ScriptError'}}}
    EmailTemplate:
      type: object
      properties:
        _id: {type: string}
        _rev: {type: string, description: 'Revision, for the If-Match header.'}
        _type: {$ref: '#/components/schemas/ResourceType'}
        enabled: {type: boolean}
        from: {type: string}
        defaultLocale: {type: string}
        mimeType: {type: string, enum: [text/plain, text/html]}
        subject: {type: object, additionalProperties: {type: string}, description: Subject by language.}
        message: {type: object, additionalProperties: {type: string}, description: Body by language.}
        html: {type: object, additionalProperties: {type: string}, description: HTML body by language.}
      additionalProperties: true
    MailServer:
      type: object
      required: [host, from]
      properties:
        _id: {type: string}
        _rev: {type: string, description: 'Revision, for the If-Match header.'}
        _type: {$ref: '#/components/schemas/ResourceType'}
        host: {type: string}
        port: {type: integer}
        tls: {type: string, enum: [starttls, tls, none]}
        user: {type: string}
        password: {type: string, description: 'It is never returned. Omit it to retain it, unless you change the host, the port or the user.'}
        from: {type: string}
    LdapDirectory:
      type: object
      description: The keys and their defaults are those of an entry in the configuration file's `ldap` list, with text in place of files.
      required: [servers, baseDN]
      properties:
        _id: {type: string}
        _rev: {type: string, description: 'Revision, for the If-Match header.'}
        _type: {$ref: '#/components/schemas/ResourceType'}
        type: {type: string, enum: [generic, active-directory]}
        servers: {type: array, items: {type: string}}
        startTLS: {type: boolean}
        plaintext: {type: boolean}
        caCertificate: {type: string, description: PEM text.}
        bindDN: {type: string}
        password: {type: string, description: 'It is never returned. Omit it to retain it, unless you change a server, the bind DN or a TLS setting.'}
        baseDN: {type: string}
        userAttribute: {type: string}
        loginAttributes: {type: array, items: {type: string}}
        filter: {type: string}
        attributes: {type: array, items: {type: string}}
        ignoredAttributes: {type: array, items: {type: string}}
        nestedGroups: {type: string, enum: [auto, 'true', 'false']}
        groupNames: {type: string, enum: [dn, short]}
        groupBaseDN: {type: string}
        writable: {type: array, items: {type: string}}
        connections: {type: integer}
        lockoutDuration: {type: string}
        timeout: {type: string}
    PublicUrl:
      type: object
      properties:
        _id: {type: string}
        _rev: {type: string, description: 'Revision, for the If-Match header.'}
        _type: {$ref: '#/components/schemas/ResourceType'}
        url: {type: string, description: It applies unless the configuration file sets `http.publicURL`.}
        cookieDomains: {type: array, items: {type: string}, description: They apply unless the configuration file sets `cookie.domains`.}
    Agent:
      type: object
      description: 'A profile with any of PingAM''s attributes. A response with a single profile wraps each value as `{"inherited":false,"value":...}`, and requests may do so too.'
      additionalProperties: true
      properties:
        _id: {type: string}
        _rev: {type: string, description: 'Revision, for the If-Match header.'}
        _type: {description: 'An object, except in the list of all types, which has only its `_id`.'}
        userpassword: {description: 'The password, which is never returned. Omit it to retain the stored one.'}
        status: {description: '`Active` or `Inactive`. Web and Java agents may have this and `userpassword` in their global section.'}
    Webhook:
      type: object
      required: [url]
      properties:
        _id: {type: string}
        _rev: {type: string, description: 'Revision, for the If-Match header.'}
        _type: {$ref: '#/components/schemas/ResourceType'}
        url: {type: string}
        body: {type: string}
        headers: {type: object, additionalProperties: {type: string}}
      additionalProperties: true
    IdentityProvider:
      type: object
      description: An external identity provider. Other fields depend on its type.
      properties:
        _id: {type: string}
        _rev: {type: string, description: 'Revision, for the If-Match header.'}
        _type: {$ref: '#/components/schemas/ResourceType'}
        clientId: {type: string}
        clientSecret: {type: string, description: Never returned.}
        wellKnownEndpoint: {type: string}
        transform: {type: string, description: ID of the script that maps the profile.}
        allowedDomains: {type: array, items: {type: string}, description: Only users of these domains can sign in.}
        allowedTenants: {type: array, items: {type: string}, description: Only users of these Microsoft Entra ID tenants can sign in.}
        allowedOrganizations: {type: array, items: {type: string}, description: Only members of these GitHub organizations can sign in.}
        syncGroups: {type: boolean, description: Copies the user's groups at each login.}
        groupsClaim: {type: string, description: 'Claim that lists the groups. The default is `groups`.'}
        groupMappings: {type: object, additionalProperties: {type: array, items: {type: string}}, description: The realm's groups for each group of the identity provider.}
        mappedGroupsOnly: {type: boolean, description: Ignores groups without a mapping.}
        syncProfile: {type: boolean, description: Copies the user's profile at each login.}
        ignoreEmailVerified: {type: boolean, description: 'Treats email addresses as verified even if `email_verified` is false.'}
        allowMissingNonce: {type: boolean, description: Accepts ID tokens without a nonce from the token endpoint.}
      additionalProperties: true
    OAuthClientStatus:
      type: object
      required: [id, name, public, requireMfa, state, logins]
      properties:
        id: {type: string}
        name: {type: string}
        url: {type: string}
        logo: {type: string}
        public: {type: boolean}
        grantTypes: {type: array, items: {type: string}}
        redirects: {type: array, items: {type: string}}
        logoutRedirects: {type: array, items: {type: string}}
        groups: {type: array, items: {type: string}}
        journey: {type: string}
        requireMfa: {type: boolean}
        oldSecretExpiry: {type: string, description: Present while the secret from before a rotation is accepted.}
        state: {type: string, enum: [disabled, failing, oldSecret, working, unused, idle]}
        logins: {type: array, items: {type: integer}, description: 'New grants on each of the last 14 days in UTC, ending with today.'}
        lastSuccess: {type: string}
        lastOldSecret: {type: string}
        lastCurrentSecret: {type: string}
        errors:
          type: array
          description: Up to 8 distinct refusals, newest first. Anyone can send a request with a client's ID, so do not trust their text.
          items:
            type: object
            required: [endpoint, code, reason, count, first, last]
            properties:
              endpoint: {type: string}
              grantType: {type: string}
              code: {type: string}
              reason: {type: string}
              redirectUri: {type: string, description: The URI that is not registered.}
              resolved: {type: boolean, description: Whether the URI has since been registered.}
              count: {type: integer}
              first: {type: string}
              last: {type: string}
    OAuthClient:
      type: object
      description: 'An OAuth client. A single client has each attribute as `{"inherited": false, "value": ...}`, and a list has plain values. Requests can use either form.'
      properties:
        _id: {type: string, description: Client ID.}
        _rev: {type: string, description: 'Revision, for the If-Match header.'}
        _type: {$ref: '#/components/schemas/ResourceType'}
        coreOAuth2ClientConfig:
          type: object
          description: '`userpassword` (the client secret), `clientType`, `redirectionUris`, `scopes` and token lifetimes.'
        advancedOAuth2ClientConfig:
          type: object
          description: '`grantTypes`, `isConsentImplied`, `javascriptOrigins` and others.'
        coreOpenIDClientConfig: {type: object}
        signEncOAuth2ClientConfig: {type: object}
      additionalProperties: true
    ClientMetadata:
      type: object
      description: The metadata of a client that registers itself (RFC 7591).
      required: [redirect_uris]
      properties:
        redirect_uris: {type: array, maxItems: 10, items: {type: string}}
        client_name: {type: string}
        token_endpoint_auth_method: {type: string, enum: [none, client_secret_basic, client_secret_post], default: client_secret_basic}
        grant_types: {type: array, items: {type: string}}
        response_types: {type: array, items: {type: string}}
        scope: {type: string, description: The default scopes. The client may request every scope in the realm's `dynamicClientScopes`.}
        client_id: {type: string, description: Only in the response.}
        client_id_issued_at: {type: integer, description: Only in the response.}
        client_secret: {type: string, description: 'Only in the response, unless the method is `none`.'}
        client_secret_expires_at: {type: integer, description: 'Only in the response, where 0 means never.'}
    Registration:
      type: object
      required: [_id, name, public, redirectUris, source, created, expires]
      properties:
        _id: {type: string}
        name: {type: string, description: The unverified name that the client chose.}
        public: {type: boolean}
        redirectUris: {type: array, items: {type: string}}
        source: {type: string, description: The IP address or IPv6 network that registered the client.}
        firstUser: {type: string, description: The first user for whom the client got tokens.}
        created: {type: string, format: date-time}
        expires: {type: string, format: date-time}
    Discovery:
      type: object
      description: OpenID provider metadata (OpenID Connect Discovery 1.0).
      required:
        - issuer
        - authorization_endpoint
        - token_endpoint
        - userinfo_endpoint
        - introspection_endpoint
        - revocation_endpoint
        - end_session_endpoint
        - jwks_uri
      properties:
        issuer: {type: string}
        authorization_endpoint: {type: string}
        token_endpoint: {type: string}
        userinfo_endpoint: {type: string}
        introspection_endpoint: {type: string}
        revocation_endpoint: {type: string}
        end_session_endpoint: {type: string}
        device_authorization_endpoint: {type: string}
        jwks_uri: {type: string}
        registration_endpoint: {type: string}
        client_id_metadata_document_supported: {type: boolean}
        scopes_supported: {type: array, items: {type: string}}
        claims_supported: {type: array, items: {type: string}}
        acr_values_supported: {type: array, items: {type: string}}
        response_types_supported: {type: array, items: {type: string}}
        response_modes_supported: {type: array, items: {type: string}}
        grant_types_supported: {type: array, items: {type: string}}
        subject_types_supported: {type: array, items: {type: string}}
        code_challenge_methods_supported: {type: array, items: {type: string}}
        id_token_signing_alg_values_supported: {type: array, items: {type: string}}
        token_endpoint_auth_methods_supported: {type: array, items: {type: string}}
        token_endpoint_auth_signing_alg_values_supported: {type: array, items: {type: string}}
        revocation_endpoint_auth_methods_supported: {type: array, items: {type: string}}
        introspection_endpoint_auth_methods_supported: {type: array, items: {type: string}}
        authorization_response_iss_parameter_supported: {type: boolean}
        claims_parameter_supported: {type: boolean}
        request_parameter_supported: {type: boolean}
        request_uri_parameter_supported: {type: boolean}
        backchannel_logout_supported: {type: boolean}
        backchannel_logout_session_supported: {type: boolean}
        version: {type: string}
    JSONWebKey:
      type: object
      required: [kty, kid]
      properties: {kty: {type: string}, kid: {type: string}, use: {type: string}, alg: {type: string}}
      additionalProperties: true
    Tokens:
      type: object
      required: [access_token, token_type, expires_in, scope]
      properties:
        access_token: {type: string}
        token_type: {type: string, enum: [Bearer]}
        expires_in: {type: integer, description: Seconds.}
        scope: {type: string}
        refresh_token: {type: string}
        id_token: {type: string}
    Claims:
      type: object
      description: Claims about a user. The scopes and the claims script decide which other claims are present.
      required: [sub]
      properties:
        sub: {type: string}
        subname: {type: string, description: User name.}
        name: {type: string}
        preferred_username: {type: string}
        email: {type: string}
      additionalProperties: true
    Introspection:
      type: object
      description: For an invalid token, only `active` is present. For a JWT access token, the groups and a script's claims are also present.
      required: [active]
      properties:
        active: {type: boolean}
        scope: {type: string}
        realm: {type: string}
        client_id: {type: string}
        user_id: {type: string}
        username: {type: string}
        token_type: {type: string, enum: [Bearer, refresh_token]}
        exp: {type: integer}
        iat: {type: integer}
        sub: {type: string}
        subname: {type: string}
        iss: {type: string}
        auth_level: {type: integer}
        authGrantId: {type: string}
        expires_in: {type: integer}
        aud:
          description: The audience of an access token. It is a list if several resources were requested.
          oneOf: [{type: string}, {type: array, items: {type: string}}]
      additionalProperties: true
    TokenInfo:
      type: object
      required: [access_token, token_type, realm, client_id, scope, auth_level, expires_in]
      properties:
        access_token: {type: string}
        token_type: {type: string, enum: [Bearer]}
        realm: {type: string}
        client_id: {type: string}
        scope: {type: array, items: {type: string}}
        auth_level: {type: integer}
        expires_in: {type: integer}
    ZeroPageLogin:
      type: object
      required: [enabled, refererWhitelist, allowedWithoutReferer]
      properties:
        enabled: {type: boolean}
        refererWhitelist: {type: array, items: {type: string}}
        allowedWithoutReferer: {type: boolean}
    ServerInfo:
      type: object
      description: Additional fields exist for PingAM's SDKs.
      required: [_id, realm, cookieName, secureCookie, domains, lang, zeroPageLogin]
      properties:
        _id: {type: string}
        _rev: {type: string}
        realm: {type: string}
        cookieName: {type: string, description: Name of the session cookie and of the session header.}
        secureCookie: {type: boolean}
        domains: {type: array, items: {type: string}, description: Cookie domains.}
        lang: {type: string}
        zeroPageLogin: {$ref: '#/components/schemas/ZeroPageLogin'}
      additionalProperties: true
    Member:
      type: object
      required: [_id, member, name, address, http, voter, leader, self, state, disk]
      properties:
        _id: {type: string, description: ID of the member's data directory.}
        member: {type: string, description: ID of the running process.}
        name: {type: string}
        address: {type: string, description: Cluster address.}
        http: {type: string, description: HTTP address.}
        voter: {type: boolean}
        leader: {type: boolean}
        standby: {type: boolean, description: Present and true for a member of a standby site.}
        self: {type: boolean, description: Whether this member sent the response.}
        state: {type: string, enum: [alive, left, dead, unknown]}
        disk: {type: string, description: '`plenty`, `low`, `full`, or empty if unknown.'}
        lease: {type: [number, 'null'], description: Seconds for which the member may still serve reads.}
        lag: {type: [integer, 'null'], description: Number of raft log entries behind the leader.}
        waiting: {type: [integer, 'null'], description: 'Logins in progress in the member''s memory, including replicas.'}
        outstanding: {type: [integer, 'null'], description: Logins that the member still has to replicate.}
        zone: {type: string, description: The member's availability zone. Omitted if it has none or it is unknown.}
        lastSeen: {type: [string, 'null'], format: date-time}
        sees: {type: [array, 'null'], items: {type: string}, description: Members that this member considers alive.}
        protocol: {type: integer, description: Cluster protocol version.}
        version: {type: string, description: Release.}
        median: {type: number, description: Median login latency in seconds.}
        flush: {type: number, description: Median disk flush time in seconds.}
        roundTrip: {type: number, description: 'Round trip to the leader in seconds. For the leader, round trip to the nearest quorum.'}
        readIndex: {type: boolean, description: Whether the member is too slow for a read lease and confirms its reads with the leader.}
        featureLevel: {type: integer, description: Feature level of the cluster. Only the responding member has it.}
        blocksFeatureLevel: {type: string, description: Why the member keeps the feature level from rising. Absent if it does not.}
        clockSkewed: {type: boolean, description: Whether the member serves no clients because its clock is wrong.}
        mail: {type: boolean, description: Whether the member can send email.}
    Promotion:
      type: object
      required: [alreadyPromoted, promotedAt, source, members, syncedAt, behind, missingEntries]
      properties:
        alreadyPromoted: {type: boolean, description: Whether an earlier request promoted the site.}
        promotedAt: {type: string, format: date-time}
        source: {type: string, description: 'Member with the most advanced raft log, which the site continues.'}
        members: {type: array, items: {type: string}, description: Standby members that took part.}
        syncedAt: {type: [string, 'null'], format: date-time, description: Last time at which the site had every write of the former primary site.}
        behind: {type: [number, 'null'], description: Seconds from `syncedAt` until the promotion.}
        missingEntries: {type: integer, description: Raft log entries that are known to be lost.}
    KeyGeneration:
      type: object
      required: [number, state, since, until]
      properties:
        number: {type: integer}
        state: {type: string, enum: [announced, active, accepted]}
        since: {type: [string, 'null'], format: date-time}
        until: {type: [string, 'null'], format: date-time, description: When the generation stops being accepted.}
    KeyRing:
      type: object
      required: [_id, private, generations]
      properties:
        _id: {type: string, description: 'Purpose of the keys, such as `authid`.'}
        private: {type: array, items: {type: string}, description: Algorithms that have a private key.}
        generations: {type: array, items: {$ref: '#/components/schemas/KeyGeneration'}}
    LoginNode:
      type: object
      required: [at, tree, node, type, name, outcome, reason]
      properties:
        at: {type: string, format: date-time}
        tree: {type: string}
        node: {type: string, description: Node ID.}
        type: {type: string}
        name: {type: string}
        outcome: {type: string}
        reason: {type: string}
    LoginOutcome: {type: string, enum: [waits, suspended, refused, succeeded, failed, timed out]}
    LoginStep:
      type: object
      required: [at, member, request, client, outcome, reason, nodes]
      properties:
        at: {type: string, format: date-time}
        member: {type: string}
        request: {type: string, description: Transaction ID of the request.}
        client: {type: string, description: Client IP.}
        outcome: {$ref: '#/components/schemas/LoginOutcome'}
        reason: {type: string}
        nodes: {type: [array, 'null'], items: {$ref: '#/components/schemas/LoginNode'}}
    Login:
      type: object
      required: [_id, realm, tree, user, client, began, latest, outcome, reason, steps]
      properties:
        _id: {type: string}
        realm: {type: string}
        tree: {type: string, description: Journey name.}
        version: {type: integer, description: The version of the journey that the login ran. Absent if it is unknown.}
        application: {type: string, description: The OAuth client ID or site origin for which the login was started.}
        user: {type: string}
        client: {type: string, description: Client IP.}
        device: {type: string}
        began: {type: string, format: date-time}
        latest: {type: string, format: date-time}
        expires: {type: string, format: date-time}
        outcome: {$ref: '#/components/schemas/LoginOutcome'}
        reason: {type: string, description: Why the login did not succeed.}
        steps: {type: [array, 'null'], items: {$ref: '#/components/schemas/LoginStep'}}
    LoginCount:
      type: object
      required: [name, succeeded, failed]
      properties: {name: {type: string}, realm: {type: string}, succeeded: {type: integer}, failed: {type: integer}}
    Minute: {type: object, required: [succeeded, failed], properties: {succeeded: {type: integer}, failed: {type: integer}}}
    JourneyCounts:
      type: object
      required: [started, succeeded, failed, edges, left]
      properties:
        started: {type: integer, description: Includes logins that never submitted their first page.}
        succeeded: {type: integer}
        failed: {type: integer}
        edges:
          type: array
          description: The outcomes that logins took, also in inner journeys.
          items:
            type: object
            required: [tree, node, outcome, name, count]
            properties:
              tree: {type: string, description: The journey that contains the node.}
              node: {type: string, description: The node's ID.}
              outcome: {type: string}
              name: {type: string, description: The node's display name.}
              count: {type: integer}
        left:
          type: array
          description: The logins that reached a node but took none of its outcomes.
          items:
            type: object
            required: [tree, node, name, count]
            properties:
              tree: {type: string}
              node: {type: string}
              name: {type: string, description: Empty if no login has completed the node.}
              count: {type: integer}
        versions:
          type: object
          description: The totals of each version, regardless of the parameter `version`. The key `0` stands for an unknown version.
          additionalProperties: {$ref: '#/components/schemas/JourneyTotals'}
        applications:
          type: object
          description: The totals of each application, regardless of the parameter `application`. The empty key stands for no application, and `(other)` for the applications beyond the limit.
          additionalProperties: {$ref: '#/components/schemas/JourneyTotals'}
        missingMembers: {type: array, items: {type: string}, description: Members whose counts are not included.}
    JourneyTotals:
      type: object
      required: [started, succeeded, failed]
      properties: {started: {type: integer}, succeeded: {type: integer}, failed: {type: integer}}
    LoginStatistics:
      type: object
      required: [minutes, reasons, waiting]
      properties:
        minutes: {type: array, items: {$ref: '#/components/schemas/Minute'}, description: 'The last 60 minutes, oldest first.'}
        reasons: {type: [object, 'null'], additionalProperties: {type: integer}, description: Number of failures by reason.}
        journeys: {type: array, items: {$ref: '#/components/schemas/LoginCount'}}
        health: {type: array, items: {$ref: '#/components/schemas/JourneyHealth'}}
        waiting: {type: integer, description: Logins in progress.}
    JourneyHealth:
      type: object
      required: [realm, journey, succeeded, errors]
      properties:
        realm: {type: string}
        journey: {type: string, description: Empty for the realm's login requests that were refused because of an outage.}
        succeeded: {type: integer, description: Successful logins in the last 5 minutes.}
        errors: {type: integer, description: Server errors in the last 5 minutes.}
        lastSuccess: {type: string, format: date-time}
        latestErrors:
          type: array
          description: Up to 3 server errors of the last hour, newest first.
          items: {$ref: '#/components/schemas/LoginIncident'}
        latestDenials:
          type: array
          description: Up to 9 logins of the last hour that failed although no answer was wrong, newest first.
          items: {$ref: '#/components/schemas/LoginIncident'}
        changed: {type: string, description: 'The journey, or the inner journey, that was published last. Present if there were several incidents.'}
        changedAt: {type: string, format: date-time, description: The time of that. The incidents of logins that began earlier are omitted.}
        isDefault: {type: boolean, description: True for the default journey of the realm. It is set only with enough incidents for a verdict.}
    LoginIncident:
      type: object
      required: [at, began, reason]
      properties:
        at: {type: string, format: date-time}
        began: {type: string, format: date-time}
        reason: {type: string}
        user: {type: integer, description: 'A checksum that tells users apart, if the user has presented a valid credential.'}
    RestoreCounts:
      type: object
      required: [back, changed, gone]
      properties:
        back: {type: integer, description: Recreated.}
        changed: {type: integer, description: Reverted.}
        gone: {type: integer, description: Deleted.}
    RestoreReport:
      type: object
      required: [realm, done, realms, users, documents]
      properties:
        realm: {type: string}
        user: {type: string}
        made: {type: string, format: date-time, description: When the backup was created.}
        done: {type: boolean, description: False for a dry run.}
        realms: {$ref: '#/components/schemas/RestoreCounts'}
        users: {$ref: '#/components/schemas/RestoreCounts'}
        documents: {$ref: '#/components/schemas/RestoreCounts'}
