import cerberus.score.v1.ScoreRequest;
import cerberus.score.v1.ScoreServiceGrpc;
import com.google.protobuf.util.JsonFormat;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.nio.charset.StandardCharsets;

/** Sends the ScoreRequest on standard input to `cerberus serve`, and prints the response. */
public final class Main {
  public static void main(String[] args) throws IOException {
    var request = ScoreRequest.newBuilder();
    var text = new String(System.in.readAllBytes(), StandardCharsets.UTF_8);
    JsonFormat.parser().merge(text, request);

    var headers = new Metadata();
    headers.put(
        Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER),
        "Bearer " + System.getenv("CERBERUS_API_KEY"));
    var address = args.length > 0 ? args[0] : "127.0.0.1:7490";
    var channel = Grpc.newChannelBuilder(address, InsecureChannelCredentials.create()).build();
    try {
      var service =
          ScoreServiceGrpc.newBlockingStub(channel)
              .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
      System.out.println(JsonFormat.printer().print(service.score(request.build())));
    } finally {
      channel.shutdown();
    }
  }
}
