// Runs jetcd with its default settings. test/src/conformance/scenarios/incidents/driver.ts has the protocol.
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.support.Observers;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;

public class Driver {
  static final Map<String, Client> clients = new ConcurrentHashMap<>();

  static ByteSequence bytes(String text) {
    return ByteSequence.from(text.getBytes());
  }

  static long keptLease(Client client, String seconds, CountDownLatch ended) throws Exception {
    long lease = client.getLeaseClient().grant(Long.parseLong(seconds)).get().getID();
    var observer = Observers.<LeaseKeepAliveResponse>builder().onCompleted(ended::countDown).build();
    client.getLeaseClient().keepAlive(lease, observer);
    return lease;
  }

  static void run(String id, String name, String command, String key, String value) throws Exception {
    var client = clients.get(name);
    var ended = new CountDownLatch(1);
    switch (command) {
      case "open" -> {
        var builder = Client.builder().endpoints(key.split(","));
        if (!value.equals("-")) builder.user(bytes("root")).password(bytes(value));
        clients.put(name, builder.build());
      }
      case "put" -> client.getKVClient().put(bytes(key), bytes(value)).get();
      case "get" -> client.getKVClient().get(bytes(key)).get();
      case "watch" -> {
        client.getWatchClient().watch(bytes(key), response -> {
          for (var event : response.getEvents()) System.out.println(id + " event " + event.getKeyValue().getValue());
        }, error -> System.err.println(name + ": " + error), ended::countDown);
        ended.await();
      }
      case "lease" -> {
        var option = PutOption.builder().withLeaseId(keptLease(client, value, ended)).build();
        client.getKVClient().put(bytes(key), bytes(""), option).get();
        ended.await();
      }
      case "lock" -> client.getLockClient().lock(bytes(key), keptLease(client, value, ended)).get();
      case "close" -> clients.remove(name).close();
    }
  }

  public static void main(String[] arguments) {
    var threads = Executors.newCachedThreadPool();
    for (var input = new Scanner(System.in); input.hasNextLine(); ) {
      var words = input.nextLine().split(" ");
      threads.execute(() -> {
        try {
          run(words[0], words[1], words[2], words[3], words[4]);
          System.out.println(words[0] + " ok");
        } catch (Exception error) {
          System.out.println(words[0] + " error " + error.toString().replace('\n', ' '));
        }
      });
    }
  }
}
