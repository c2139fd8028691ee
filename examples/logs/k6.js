// A test for k6 that writes and reads one key. Run it with: k6 run --out json=k6.json -e URL=http://localhost:8080 k6.js
import http from 'k6/http';
import { sleep } from 'k6';
import { Trend } from 'k6/metrics';

export const options = { vus: 2, iterations: 6 };

// k6 sets the tags of its own metrics before the response is known, so they cannot hold what a read returned.
const requests = new Trend('kv_request');

function request(method, key, written) {
  const url = `${__ENV.URL}/kv/${key}`;
  const start = Date.now();
  const response = http.request(method, url, written);
  const value = method === 'GET' && response.status === 200 ? response.body : written;
  const tags = { method, key, value: value ?? '', url, status: String(response.status), vu: String(__VU) };
  requests.add(Date.now() - start + 1, tags); // the extra millisecond makes up for rounding
}

export default function () {
  request('GET', 'cart', null);
  sleep(0.02);
  request('PUT', 'cart', `${__VU}-${__ITER}`);
  sleep(0.02);
}
