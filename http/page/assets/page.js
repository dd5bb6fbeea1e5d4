// Progressive enhancement for the login pages. Every page also works without JavaScript.
(() => {
  'use strict';
  const $ = (selector, from = document) => from.querySelector(selector);
  const each = (selector, action, from = document) => from.querySelectorAll(selector).forEach(action);
  const body = document.documentElement.dataset;

  // AM's URLs put the page and its parameters in the fragment, which the server never sees.
  // redirectFromFragment moves them to the query and returns true if it redirects. After a hashchange
  // (isHashChange), the fragment overrides the existing query.
  const redirectFromFragment = (isHashChange) => {
    const [route, ...rest] = location.hash.replace(/^#\/?/, '').split(/[&?]/);
    const [, service] = /^service\/([^/]+)/.exec(route) || [];
    if (location.hash.length < 2 || !service && !/^(login|logout|failedLogin|sessionExpired|switchRealm)?\/?$/.test(route)) return false;
    const query = new URLSearchParams(location.search);
    query.delete('signed-in'); // set by the redirect after a login
    const fragment = new URLSearchParams(rest.join('&'));
    if (service) fragment.set('service', new URLSearchParams(`s=${service.replace(/\+/g, '%2B')}`).get('s'));
    if ('foreign' in body) fragment.delete('arg'); // a cross-site link must not log the user out
    fragment.forEach((value, name) => {
      if (!isHashChange && query.has(name) && !(service && name === 'service')) return;
      if (name === 'service') ['authIndexType', 'authIndexValue'].forEach((other) => query.delete(other));
      query.set(name, value);
    });
    const isLogout = /^logout/.test(route);
    if (isLogout && 'foreign' in body) query.set('ask', '1');
    const search = query.toString() && `?${query}`;
    if (!isHashChange && !isLogout && !service && !fragment.size) return false;
    location.replace(body.pages + (isLogout ? 'logout' : '') + search);
    return true;
  };
  if (redirectFromFragment(false)) return;
  addEventListener('hashchange', () => redirectFromFragment(true));
  // Replace the URL so that a reload does not reuse a single-use link.
  if (body.address) history.replaceState(null, '', body.address);

  const submit = (form, button) => form.requestSubmit(button || null);

  // mayAutoSubmit reports whether a page may submit itself. It refuses after back or forward navigation, and
  // when the same action has already run, which would loop. That record is cleared by the first page that
  // does not submit itself, and expires after the optional pause (milliseconds).
  const [{ type: navigationType } = {}] = performance.getEntriesByType('navigation');
  let autoSubmitting = false;
  const mayAutoSubmit = (name, pause) => {
    const submitted = JSON.parse(sessionStorage.getItem('went') || '{}');
    autoSubmitting = true;
    if (Date.now() - submitted[name] < (pause || Infinity) || navigationType === 'back_forward') return false;
    sessionStorage.setItem('went', JSON.stringify({ ...submitted, [name]: Date.now() }));
    return true;
  };

  // initPage attaches behavior to the fields, on load and after each replacement of the main element.
  const initPage = () => {
    each('.show', (button) => {
      const input = button.parentElement.querySelector('input');
      button.hidden = false;
      button.onclick = () => {
        const shown = input.type === 'text';
        input.type = shown ? 'password' : 'text';
        button.textContent = shown ? button.dataset.show : button.dataset.hide;
        button.setAttribute('aria-pressed', String(!shown));
        input.focus();
      };
    });
    each('[data-script]', (part) => { part.hidden = false; });
    each('[data-plain-only]', (part) => { part.hidden = true; });
    each('[data-repeats]', (confirmation) => {
      const first = document.getElementById(confirmation.dataset.repeats);
      const validate = () => confirmation.setCustomValidity(confirmation.value === first.value ? '' : confirmation.dataset.differs);
      confirmation.oninput = validate;
      first.addEventListener('input', validate);
    });
    each('[data-copy]', (button) => {
      button.hidden = !navigator.clipboard;
      button.onclick = () => navigator.clipboard.writeText($('.codes').textContent)
        .then(() => { button.textContent = button.dataset.copy; }, () => getSelection().selectAllChildren($('.codes')));
    });
    each('[data-live]', validateLive);
    each('time', (at) => { at.textContent = new Date(at.dateTime).toLocaleString(document.documentElement.lang, { dateStyle: 'medium', timeStyle: 'short' }); });
    autoSubmitting = false;
    poll();
    initPasskey();
    offerPasskeyAutofill().catch(() => {}); // the button remains
    collectDeviceProfile();
    retryWhenBusy();
    const now = $('form[data-press]');
    if (now && mayAutoSubmit(now.action + (now.elements.t?.value || ''), Number(now.dataset.press))) submit(now);
    if (!autoSubmitting) sessionStorage.removeItem('went');
  };

  // Replace the history entry so that the Back button shows the page instead of asking to resubmit the form.
  const replaceHistoryEntry = () => history.replaceState(history.state, '');
  document.addEventListener('click', (event) => { if (event.target.closest('a')) replaceHistoryEntry(); });

  // Prevent double submission, and show a busy label on the button if the response is slow.
  let resetButton = () => {};
  document.addEventListener('submit', (event) => {
    const button = event.submitter || $('button', event.target);
    if (!button || event.target.dataset.busy) { if (button) event.preventDefault(); return; }
    event.target.dataset.busy = '1';
    replaceHistoryEntry();
    const text = button.textContent;
    const style = button.style;
    const slow = setTimeout(() => { style.minWidth = `${button.offsetWidth}px`; button.textContent = body.moment; }, 400);
    const done = setTimeout(() => resetButton(), 10000);
    resetButton = () => { clearTimeout(slow); clearTimeout(done); delete event.target.dataset.busy; button.textContent = text; resetButton = () => {}; };
  });
  addEventListener('pageshow', (event) => { if (event.persisted) resetButton(); });

  // postForm submits a form with fetch and returns the parsed page, or null after following a redirect.
  const postForm = async (form, more, signal) => {
    const data = new URLSearchParams(new FormData(form));
    Object.entries(more || {}).forEach(([name, value]) => data.set(name, value));
    const response = await fetch(form.action, { method: 'POST', body: data, credentials: 'same-origin', signal });
    if (response.redirected) { location.replace(response.url); return null; }
    return new DOMParser().parseFromString(await response.text(), 'text/html');
  };
  const replacePage = (page) => {
    const next = $('[data-next]', page);
    if (next) { location.replace(next.href); return; }
    $('main').replaceWith($('main', page));
    document.title = page.title;
    initPage();
    $('[autofocus]')?.focus();
  };

  // While the user confirms on another device, poll resubmits the form and updates only what has changed.
  let pollTimer;
  function poll() {
    clearTimeout(pollTimer);
    const form = $('form[data-wait]');
    if (!form || $('.alert.bad')) return; // after an error, the user restarts with the button
    pollTimer = setTimeout(async () => {
      try {
        const page = await postForm(form);
        if (!page) return;
        const fresh = $('form[data-wait]', page);
        const shown = (item) => `${item.elements.t?.value} ${$('.big, .qr', item)?.outerHTML}`;
        if (fresh && shown(fresh) === shown(form)) {
          form.elements.authId.value = fresh.elements.authId.value;
          const [previous, current] = [$('.note', form), $('.note', fresh)];
          if (previous && current && previous.innerHTML !== current.innerHTML) previous.innerHTML = current.innerHTML;
          poll();
          return;
        }
        replacePage(page);
      } catch { poll(); }
    }, Number(form.dataset.wait));
  }

  // Delay layout changes until the pointer is released, so that a button does not move during a click.
  let released;
  addEventListener('pointerdown', () => {
    released = new Promise((resolve) => { ['pointerup', 'pointercancel'].forEach((end) => addEventListener(end, () => setTimeout(resolve), { once: true })); });
  }, true);

  // validateLive has the server validate a changed field in the background. The form can be submitted at any
  // time: a late or missing validation result is ignored.
  function validateLive(input) {
    input.onchange = async () => {
      const { form, value } = input;
      await new Promise((resolve) => { setTimeout(resolve); }); // let a submit by Enter start first
      if (!value || form.dataset.busy) return;
      const page = await postForm(form, { live: input.name }, AbortSignal.timeout(5000)).catch(() => null);
      await released;
      const fresh = page && page.getElementById(input.id);
      if (!fresh || input.value !== value || form.dataset.busy) return;
      form.elements.authId.value = $('[name=authId]', page).value;
      const [previous, current] = [input.closest('.field'), fresh.closest('.field')];
      $('.fault', previous)?.remove();
      $('.rules', previous)?.remove(); // a violated rule moves from the list of rules to the error
      const [rules, fieldError] = [$('.rules', current), $('.fault', current)];
      if (rules) previous.append(rules);
      input.setAttribute('aria-invalid', String(Boolean(fieldError)));
      if (fieldError) previous.append(fieldError);
      input.setAttribute('aria-describedby', (fieldError || rules)?.id || '');
    };
  }

  // retryWhenBusy resubmits the form after a delay when the server is overloaded, at most three times.
  function retryWhenBusy() {
    const form = $('form[data-retry]');
    if (!form) { sessionStorage.removeItem('retries'); return; }
    const times = Number(sessionStorage.getItem('retries'));
    if (times >= 3) return;
    setTimeout(() => { sessionStorage.setItem('retries', times + 1); submit(form); }, Number(form.dataset.retry));
  }

  const decodeBase64 = (text) => Uint8Array.from(atob(text), (c) => c.charCodeAt(0));
  const formatBytes = (buffer) => new Int8Array(buffer).toString();
  const decodeUTF8 = (buffer) => new TextDecoder().decode(buffer);
  // AM sends WebAuthn credential IDs either as a list or as a fragment of JavaScript source.
  const parseCredentials = (list, text) => (Array.isArray(list) ? list.map((item) => item.id)
    : [...String(text || '').matchAll(/Int8Array\((\[[^\]]*\])\)/g)].map((found) => JSON.parse(found[1])))
    .map((id) => ({ type: 'public-key', id: new Int8Array(id) }));
  const parseList = (value) => (typeof value === 'string' ? JSON.parse(value.trim().startsWith('[') ? value : `[${value.replace(/(\w+):/g, '"$1":')}]`) : value);

  async function runWebAuthn(data, background) {
    const rpId = data._relyingPartyId || (/"(.+)"/.exec(data.relyingPartyId || '') || [])[1];
    const publicKey = { challenge: decodeBase64(data.challenge), timeout: Number(data.timeout) || 60000 };
    if (data.pubKeyCredParams || data._pubKeyCredParams) {
      Object.assign(publicKey, {
        rp: { name: data.relyingPartyName, ...(rpId && { id: rpId }) },
        user: { id: new TextEncoder().encode(data.userId), name: data.userName, displayName: data.displayName || data.userName },
        pubKeyCredParams: data._pubKeyCredParams || parseList(data.pubKeyCredParams),
        attestation: data.attestationPreference,
        authenticatorSelection: data._authenticatorSelection || JSON.parse(data.authenticatorSelection || '{}'),
        excludeCredentials: parseCredentials(data._excludeCredentials, data.excludeCredentials),
      });
      const result = await navigator.credentials.create({ publicKey });
      return [result, [decodeUTF8(result.response.clientDataJSON), formatBytes(result.response.attestationObject), result.id]];
    }
    Object.assign(publicKey, { userVerification: data.userVerification, ...(rpId && { rpId: rpId }) });
    const known = parseCredentials(data._allowCredentials, data.allowCredentials || data.acceptableCredentials);
    if (known.length) publicKey.allowCredentials = known;
    const used = await navigator.credentials.get({ publicKey, ...(background && { mediation: 'conditional', signal: background }) });
    const found = [decodeUTF8(used.response.clientDataJSON), formatBytes(used.response.authenticatorData), formatBytes(used.response.signature), used.id];
    if (used.response.userHandle) found.push(decodeUTF8(used.response.userHandle));
    return [used, found];
  }

  const formatOutcome = (data, result, parts) => {
    const text = parts.join('::');
    return data.supportsJsonResponse ? JSON.stringify({ authenticatorAttachment: result.authenticatorAttachment, legacyData: text }) : text;
  };

  // namePasskey picks the name of a new passkey from names, by where the passkey is stored.
  const namePasskey = (result, names) => {
    if (result.authenticatorAttachment !== 'cross-platform') return names.thisDevice;
    return result.response.getTransports?.().includes('hybrid') ? names.phone : names.key;
  };

  // offerPasskeyAutofill lets the browser suggest passkeys in the username field. It starts the passkey journey
  // in the background, and submits that journey's form if the user picks a passkey. A login expires, so it
  // starts a new one every few minutes while the page is visible, for an hour at most.
  async function offerPasskeyAutofill() {
    const link = $('a[data-autofill]');
    if (!link || !await window.PublicKeyCredential?.isConditionalMediationAvailable?.()) return;
    for (let round = 0; round < 20; round += 1) {
      if (document.hidden) await new Promise((resolve) => { document.addEventListener('visibilitychange', resolve, { once: true }); });
      const response = await fetch(`${link.href}&sojournBackground=true`, { redirect: 'manual' }); // counted only if it is answered
      const form = $('form[data-passkey]', new DOMParser().parseFromString(await response.text(), 'text/html'));
      if (!form) return;
      const [data, expiry] = [JSON.parse(form.dataset.passkey), AbortSignal.timeout(3 * 60 * 1000)];
      try {
        $('[data-id=webAuthnOutcome]', form).value = formatOutcome(data, ...await runWebAuthn(data, expiry));
      } catch {
        if (expiry.aborted) continue;
        return;
      }
      document.body.append(Object.assign(form, { action: link.href, hidden: true }));
      form.submit();
      return;
    }
  }

  function initPasskey() {
    const form = $('form[data-passkey]');
    const outcome = form && $('[data-id=webAuthnOutcome]', form);
    if (!outcome || !window.PublicKeyCredential) return;
    const data = JSON.parse(form.dataset.passkey);
    const button = $('[data-use]', form);
    const others = $('input:not([type=hidden])', form); // set if the form offers other login methods too
    const run = async (background) => {
      try {
        const [result, parts] = await runWebAuthn(data, background);
        const name = data.userId && namePasskey(result, button.dataset);
        outcome.value = formatOutcome(data, result, name ? [...parts, name] : parts);
      } catch (error) {
        if (background) return;
        if (others && error.name !== 'NotSupportedError') { button.disabled = false; return; }
        outcome.value = error.name === 'NotSupportedError' ? 'unsupported' : `ERROR::${error.name}:${error.message}`;
      }
      form.noValidate = true;
      submit(form);
    };
    const background = new AbortController();
    button.hidden = false;
    button.onclick = () => { button.disabled = true; background.abort(); run(); };
    if (others) {
      PublicKeyCredential.isConditionalMediationAvailable?.().then((can) => can && run(background.signal));
      return;
    }
    each('button.first:not([name])', (without) => { without.hidden = true; without.className = ''; }, form);
    button.classList.add('first');
    if (mayAutoSubmit(data.userId ? 'new-passkey' : 'passkey')) button.click();
  }

  async function collectDeviceProfile() {
    const field = $('[data-device]');
    if (!field) return;
    const wanted = field.dataset.device;
    const autoSubmit = !$('input:not([type=hidden]), select', field.form) && mayAutoSubmit('device');
    const pick = (from, ...names) => Object.fromEntries(names.filter((name) => from[name] != null).map((name) => [name, from[name]]));
    let id = localStorage.getItem('device');
    if (!id) localStorage.setItem('device', id = crypto.getRandomValues(new Uint32Array(3)).join('-'));
    const profile = { identifier: id };
    if (wanted.includes('metadata')) {
      profile.metadata = {
        hardware: { ...pick(navigator, 'deviceMemory', 'hardwareConcurrency', 'maxTouchPoints'), display: { ...pick(screen, 'width', 'height', 'pixelDepth'), angle: screen.orientation?.angle } },
        browser: pick(navigator, 'userAgent', 'appName', 'appCodeName', 'appVersion', 'product', 'vendor'),
        platform: { ...pick(navigator, 'language', 'platform'), deviceName: `${navigator.platform} (Browser)`, timezone: new Date().getTimezoneOffset() },
      };
    }
    if (wanted.includes('location')) {
      profile.location = await new Promise((resolve) => {
        if (!navigator.geolocation) { resolve({}); return; }
        navigator.geolocation.getCurrentPosition(({ coords }) => resolve(pick(coords, 'latitude', 'longitude')), () => resolve({}), { timeout: 30000 });
      });
    }
    field.value = JSON.stringify(profile);
    if (autoSubmit) submit(field.form);
  }

  initPage();
})();
