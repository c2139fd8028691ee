// A test for k6 that writes and reads one key. Run it with: k6 run --out json=k6.json -e URL=http://localhost:8080 k6.js
import http from 'k6/http';
import { sleep } from 'k6';
import { Trend } from 'k6/metrics';

export const options = { vus: 2, iterations: 6 };

// k6 sets the tags of its own metrics before the response is known, so they cannot hold what a read returned.
const requests = new Trend('kv_request');

// Every process of k6 numbers its virtual users from 1, so each process gets a random name.
export function setup() {
  return Math.random().toString(36).slice(2, 8);
}

// At the end of a test, k6 waits 30 s for an iteration, and then drops its samples. A write that hangs for longer would
// be missing, although a read may have seen it. So all requests of an iteration together must time out before that.
const timeout = '10s';

// After 301, 302 or 303, k6 would send a GET in place of a write, and report the GET's status as that of the write.
// So a write follows only 307 and 308, which ask for the same request again.
function send(method, url, body) {
  if (method === 'GET') return http.get(url, { responseType: 'text', timeout });
  for (let hops = 0; ; hops++) {
    const response = http.request(method, url, body, { redirects: 0, timeout });
    const location = response.headers.Location;
    if (![307, 308].includes(response.status) || !location || hops === 10) return response;
    url = location.startsWith('/') ? url.split('/', 3).join('/') + location : location;
  }
}

function request(vu, method, key, written) {
  const start = Date.now();
  const response = send(method, `${__ENV.URL}/kv/${key}`, written);
  const duration = Date.now() - start + 1; // the extra millisecond makes up for rounding
  const value = method === 'GET' && response.status === 200 ? response.body : written;
  const status = String(response.status);
  requests.add(duration, { method, key, value: value ?? '', url: response.url, status, vu, start_ms: String(start) });
}

export default function (process) {
  const vu = `${process}-${__VU}`;
  request(vu, 'GET', 'cart', null);
  sleep(0.02);
  request(vu, 'PUT', 'cart', `${vu}-${__ITER}`);
  sleep(0.02);
}
