-- Forward auth hook for Apache. It asks Sojourn to authenticate each request, and tries the
-- next member if one is unavailable.
local members = {
  "http://10.0.0.1:8080/am/forward-auth?realm=/",
  "http://10.0.0.2:8080/am/forward-auth?realm=/",
  "http://10.0.0.3:8080/am/forward-auth?realm=/",
}
local http = require "socket.http"
http.TIMEOUT = 2
local turn = 0

function check(r)
  local from = r.headers_in
  local headers = {
    ["X-Forwarded-Method"] = r.method,
    ["X-Forwarded-Proto"] = r.is_https and "https" or "http",
    ["X-Forwarded-Host"] = from["Host"],
    ["X-Forwarded-Uri"] = r.unparsed_uri,
    ["X-Forwarded-For"] = r.useragent_ip,
    ["Cookie"] = from["Cookie"],
    ["Accept"] = from["Accept"],
    ["X-Requested-With"] = from["X-Requested-With"],
  }
  -- Rules by path and method must see the headers that override those.
  for _, name in ipairs({ "x-http-method-override", "x-http-method", "x-method-override", "x-original-url", "x-rewrite-url" }) do
    headers[name] = from[name]
  end
  -- Remove forged identity headers, in every spelling that an application may read
  -- as Remote-User.
  for name in pairs(r:headers_in_table()) do
    if name:lower():find("^remote%W") then from[name] = nil end
  end
  for _ = 1, #members do
    turn = turn % #members + 1
    local _, status, answer = http.request({ url = members[turn], headers = headers, redirect = false })
    if status == 200 then
      from["Remote-User"], from["Remote-Realm"] = answer["remote-user"], answer["remote-realm"]
      from["Cookie"] = answer["cookie"] -- without Sojourn's session cookie
      return apache2.DECLINED -- let Apache's other access rules decide
    elseif status == 302 then
      r.headers_out["Location"] = answer["location"]
      return 302
    elseif status == 401 or status == 403 then
      return status
    end
  end
  r.err_headers_out["Retry-After"] = "1"
  return 503
end
