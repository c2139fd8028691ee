// A client of a key-value database. Each line of standard input is one operation:
//   {"id":1,"type":"invoke","f":"write","key":"s1-k0","value":7}
// Send it back with its type changed:
//   ok    it happened; for a read, "value" is what was read (null: no such key)
//   fail  it certainly did not happen
//   info  the outcome is unknown
// Do not try again, and switch off retries of your client library: a write that is sent
// twice looks like a bug of the database. If this program ends, the operation counts as
// info, and the program is started again.
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

public class Client {
    // A JSON library does this better; the form of the line is always the one above.
    static final Pattern OPERATION = Pattern.compile("\"f\":\"(.*?)\",\"key\":\"(.*?)\",\"value\":(null|[0-9]+)");
    // After these, nothing has happened. After any other error, a write may still take effect.
    static final Set<Integer> REFUSALS = Set.of(307, 308, 400, 401, 403, 404, 405, 409, 412, 421, 429);

    public static void main(String[] args) throws Exception {
        HttpClient store = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = in.readLine()) != null; ) {
            Matcher op = OPERATION.matcher(line);
            op.find();
            HttpRequest.Builder request = HttpRequest.newBuilder(URI.create("http://" + args[0] + "/" + op.group(2)));
            boolean reads = op.group(1).equals("read");
            if (!reads) {
                request.PUT(BodyPublishers.ofString(op.group(3)));
            }
            var answer = store.send(request.build(), BodyHandlers.ofString());
            int status = answer.statusCode();
            String type = "ok";
            if (reads && status == 404) {
                // No such key: the value stays null.
            } else if (!Set.of(200, 201, 204).contains(status)) {
                type = REFUSALS.contains(status) ? "fail" : "info";
                line = line.replaceFirst("}$", ",\"error\":\"status " + status + "\"}");
            } else if (reads) {
                line = line.replace("\"value\":null", "\"value\":" + answer.body().strip());
            }
            System.out.println(line.replaceFirst("invoke", type));
        }
    }
}
