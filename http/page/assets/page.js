// What forms alone cannot do. Every page works without it.
(() => {
  'use strict';
  const $ = (selector, from = document) => from.querySelector(selector);
  const each = (selector, act, from = document) => from.querySelectorAll(selector).forEach(act);
  const body = document.documentElement.dataset;

  // Addresses of AM have a page and parameters behind "#", which no server sees. typed is one
  // that was put into this very tab: it counts more than what was there before.
  const led = (typed) => {
    const [where, ...rest] = location.hash.replace(/^#\/?/, '').split(/[&?]/);
    const [, service] = /^service\/([^/]+)/.exec(where) || [];
    if (location.hash.length < 2 || !service && !/^(login|logout|failedLogin|sessionExpired|switchRealm)?\/?$/.test(where)) return false;
    const query = new URLSearchParams(location.search);
    query.delete('signed-in'); // said by the page that a login leads to
    const behind = new URLSearchParams(rest.join('&'));
    if (service) behind.set('service', new URLSearchParams(`s=${service.replace(/\+/g, '%2B')}`).get('s'));
    if ('foreign' in body) behind.delete('arg'); // whoever made the link may not sign anybody out
    behind.forEach((value, name) => {
      if (!typed && query.has(name) && !(service && name === 'service')) return;
      if (name === 'service') ['authIndexType', 'authIndexValue'].forEach((other) => query.delete(other));
      query.set(name, value);
    });
    const out = /^logout/.test(where);
    if (out && 'foreign' in body) query.set('ask', '1');
    const search = query.toString() && `?${query}`;
    if (!typed && !out && !service && !behind.size) return false;
    location.replace(body.pages + (out ? 'logout' : '') + search);
    return true;
  };
  if (led(false)) return;
  addEventListener('hashchange', () => led(true));
  // A link that is good once must not be used again by a reload.
  if (body.address) history.replaceState(null, '', body.address);

  const press = (form, button) => form.requestSubmit(button || null);

  // A page may go on by itself, but not when that has led back to it, nor when somebody has come
  // back: then it waits to be pressed. What has gone by itself is forgotten at the first page that
  // does not, and after a pause, in milliseconds, where there is one.
  const [{ type: came } = {}] = performance.getEntriesByType('navigation');
  let moves = false;
  const byItself = (name, pause) => {
    const went = JSON.parse(sessionStorage.getItem('went') || '{}');
    moves = true;
    if (Date.now() - went[name] < (pause || Infinity) || came === 'back_forward') return false;
    sessionStorage.setItem('went', JSON.stringify({ ...went, [name]: Date.now() }));
    return true;
  };

  // Fields come alive here, and again when a part of the page was exchanged.
  const enliven = () => {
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
    each('[data-repeats]', (again) => {
      const first = document.getElementById(again.dataset.repeats);
      const judge = () => again.setCustomValidity(again.value === first.value ? '' : again.dataset.differs);
      again.oninput = judge;
      first.addEventListener('input', judge);
    });
    each('[data-live]', judgeLive);
    each('time', (at) => { at.textContent = new Date(at.dateTime).toLocaleString(document.documentElement.lang, { dateStyle: 'medium', timeStyle: 'short' }); });
    moves = false;
    wait();
    passkey();
    device();
    retry();
    const now = $('form[data-press]');
    if (now && byItself(now.action + (now.elements.t?.value || ''), Number(now.dataset.press))) press(now);
    if (!moves) sessionStorage.removeItem('went');
  };

  // Whoever comes back is to see a page, and not be asked whether to send the form again that has
  // led to this one.
  const left = () => history.replaceState(history.state, '');
  document.addEventListener('click', (event) => { if (event.target.closest('a')) left(); });

  // A button says so when it takes a moment, and cannot be pressed twice.
  let free = () => {};
  document.addEventListener('submit', (event) => {
    const button = event.submitter || $('button', event.target);
    if (!button || event.target.dataset.busy) { if (button) event.preventDefault(); return; }
    event.target.dataset.busy = '1';
    left();
    const text = button.textContent;
    const width = button.style;
    const slow = setTimeout(() => { width.minWidth = `${button.offsetWidth}px`; button.textContent = body.moment; }, 400);
    const done = setTimeout(() => free(), 10000);
    free = () => { clearTimeout(slow); clearTimeout(done); delete event.target.dataset.busy; button.textContent = text; free = () => {}; };
  });
  addEventListener('pageshow', (event) => { if (event.persisted) free(); });

  // send answers in the background, and gives the page that came of it.
  const send = async (form, more, signal) => {
    const data = new URLSearchParams(new FormData(form));
    Object.entries(more || {}).forEach(([name, value]) => data.set(name, value));
    const reply = await fetch(form.action, { method: 'POST', body: data, credentials: 'same-origin', signal });
    if (reply.redirected) { location.replace(reply.url); return null; }
    return new DOMParser().parseFromString(await reply.text(), 'text/html');
  };
  const exchange = (page) => {
    const next = $('[data-next]', page);
    if (next) { location.replace(next.href); return; }
    $('main').replaceWith($('main', page));
    document.title = page.title;
    enliven();
    $('[autofocus]')?.focus();
  };

  // Somebody confirms elsewhere: the form asks again, and changes only what is new.
  let waiting;
  function wait() {
    clearTimeout(waiting);
    const form = $('form[data-wait]');
    if (!form || $('.alert.bad')) return; // what has failed begins again when somebody presses the button
    waiting = setTimeout(async () => {
      try {
        const page = await send(form);
        if (!page) return;
        const fresh = $('form[data-wait]', page);
        const shown = (one) => `${one.elements.t?.value} ${$('.big, .qr', one)?.outerHTML}`;
        if (fresh && shown(fresh) === shown(form)) {
          form.elements.authId.value = fresh.elements.authId.value;
          const [was, is] = [$('.note', form), $('.note', fresh)];
          if (was && is && was.innerHTML !== is.innerHTML) was.innerHTML = is.innerHTML;
          wait();
          return;
        }
        exchange(page);
      } catch { wait(); }
    }, Number(form.dataset.wait));
  }

  // A button that is being pressed must not move away from under the pointer.
  let released;
  addEventListener('pointerdown', () => {
    released = new Promise((go) => { ['pointerup', 'pointercancel'].forEach((end) => addEventListener(end, () => setTimeout(go), { once: true })); });
  }, true);

  // The server judges a new value while somebody goes on. The form can be sent meanwhile: it
  // does not matter when the judgement comes, or whether.
  function judgeLive(input) {
    input.onchange = async () => {
      const { form, value } = input;
      await new Promise((go) => { setTimeout(go); }); // Enter sends the form at once
      if (!value || form.dataset.busy) return;
      const page = await send(form, { live: input.name }, AbortSignal.timeout(5000)).catch(() => null);
      await released;
      const fresh = page && page.getElementById(input.id);
      if (!fresh || input.value !== value || form.dataset.busy) return;
      form.elements.authId.value = $('[name=authId]', page).value;
      const [was, is] = [input.closest('.field'), fresh.closest('.field')];
      $('.fault', was)?.remove();
      const fault = $('.fault', is);
      input.setAttribute('aria-invalid', String(Boolean(fault)));
      if (fault) { was.append(fault); input.setAttribute('aria-describedby', fault.id); }
    };
  }

  // The server is busy: the same is sent again after a pause, three times.
  function retry() {
    const form = $('form[data-retry]');
    if (!form) { sessionStorage.removeItem('retries'); return; }
    const times = Number(sessionStorage.getItem('retries'));
    if (times >= 3) return;
    setTimeout(() => { sessionStorage.setItem('retries', times + 1); press(form); }, Number(form.dataset.retry));
  }

  const bytes = (text) => Uint8Array.from(atob(text), (c) => c.charCodeAt(0));
  const numbers = (buffer) => new Int8Array(buffer).toString();
  const chars = (buffer) => new TextDecoder().decode(buffer);
  // AM sends credentials as lists, or as pieces of a script.
  const credentials = (list, text) => (Array.isArray(list) ? list.map((one) => one.id)
    : [...String(text || '').matchAll(/Int8Array\((\[[^\]]*\])\)/g)].map((found) => JSON.parse(found[1])))
    .map((id) => ({ type: 'public-key', id: new Int8Array(id) }));
  const lists = (value) => (typeof value === 'string' ? JSON.parse(value.trim().startsWith('[') ? value : `[${value.replace(/(\w+):/g, '"$1":')}]`) : value);

  async function credential(data, background) {
    const site = data._relyingPartyId || (/"(.+)"/.exec(data.relyingPartyId || '') || [])[1];
    const publicKey = { challenge: bytes(data.challenge), timeout: Number(data.timeout) || 60000 };
    if (data.pubKeyCredParams || data._pubKeyCredParams) {
      Object.assign(publicKey, {
        rp: { name: data.relyingPartyName, ...(site && { id: site }) },
        user: { id: new TextEncoder().encode(data.userId), name: data.userName, displayName: data.displayName || data.userName },
        pubKeyCredParams: data._pubKeyCredParams || lists(data.pubKeyCredParams),
        attestation: data.attestationPreference,
        authenticatorSelection: data._authenticatorSelection || JSON.parse(data.authenticatorSelection || '{}'),
        excludeCredentials: credentials(data._excludeCredentials, data.excludeCredentials),
      });
      const made = await navigator.credentials.create({ publicKey });
      return [made, [chars(made.response.clientDataJSON), numbers(made.response.attestationObject), made.id]];
    }
    Object.assign(publicKey, { userVerification: data.userVerification, ...(site && { rpId: site }) });
    const known = credentials(data._allowCredentials, data.allowCredentials || data.acceptableCredentials);
    if (known.length) publicKey.allowCredentials = known;
    const used = await navigator.credentials.get({ publicKey, ...(background && { mediation: 'conditional', signal: background }) });
    const found = [chars(used.response.clientDataJSON), numbers(used.response.authenticatorData), numbers(used.response.signature), used.id];
    if (used.response.userHandle) found.push(chars(used.response.userHandle));
    return [used, found];
  }

  function passkey() {
    const form = $('form[data-passkey]');
    const outcome = form && $('[data-id=webAuthnOutcome]', form);
    if (!outcome || !window.PublicKeyCredential) return;
    const data = JSON.parse(form.dataset.passkey);
    const button = $('[data-use]', form);
    const others = $('input:not([type=hidden])', form); // a passkey is one way of several
    const run = async (background) => {
      try {
        const [made, parts] = await credential(data, background);
        const text = parts.join('::');
        outcome.value = data.supportsJsonResponse ? JSON.stringify({ authenticatorAttachment: made.authenticatorAttachment, legacyData: text }) : text;
      } catch (error) {
        if (background) return;
        if (others && error.name !== 'NotSupportedError') { button.disabled = false; return; }
        outcome.value = error.name === 'NotSupportedError' ? 'unsupported' : `ERROR::${error.name}:${error.message}`;
      }
      form.noValidate = true;
      press(form);
    };
    const background = new AbortController();
    if (data.userId) button.textContent = button.dataset.new;
    button.hidden = false;
    button.onclick = () => { button.disabled = true; background.abort(); run(); };
    if (others) {
      PublicKeyCredential.isConditionalMediationAvailable?.().then((can) => can && run(background.signal));
      return;
    }
    each('button.first:not([name])', (without) => { without.hidden = true; without.className = ''; }, form);
    button.classList.add('first');
    if (byItself(data.userId ? 'new-passkey' : 'passkey')) button.click();
  }

  async function device() {
    const field = $('[data-device]');
    if (!field) return;
    const wanted = field.dataset.device;
    const alone = !$('input:not([type=hidden]), select', field.form) && byItself('device');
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
      profile.location = await new Promise((tell) => {
        if (!navigator.geolocation) { tell({}); return; }
        navigator.geolocation.getCurrentPosition(({ coords }) => tell(pick(coords, 'latitude', 'longitude')), () => tell({}), { timeout: 30000 });
      });
    }
    field.value = JSON.stringify(profile);
    if (alone) press(field.form);
  }

  enliven();
})();
