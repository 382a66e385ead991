import com.google.gson.ToNumberPolicy;
import java.io.File;
import java.math.BigDecimal;
import java.time.*;
import java.util.*;
import org.openapitools.client.*;
import org.openapitools.client.api.*;
import org.openapitools.client.model.*;

/** Uses the parts of the API with which generated clients tend to fail. Arguments: a node's URL, a plugin's file. */
public class Tour {
    static void check(boolean ok, String what) {
        if (!ok) {
            throw new AssertionError("wrong: " + what);
        }
    }

    public static void main(String[] args) throws Exception {
        var gson = JSON.getGson().newBuilder().setObjectToNumberStrategy(ToNumberPolicy.BIG_DECIMAL);
        JSON.setGson(gson.create());

        var client = new ApiClient().setBasePath(args[0]).setReadTimeout(120_000).setTempFolderPath(".");
        client.setBearerToken(System.getenv("EDGERELAY_API_KEY"));
        var access = new AccessApi(client);
        var deliveries = new DeliveriesApi(client);
        var events = new EventsApi(client);
        var node = new NodeApi(client);
        var plugins = new PluginsApi(client);
        var types = new EventTypesApi(client);
        var webhooks = new WebhooksApi(client);

        Webhook webhook = webhooks.listWebhooks(null, null, null, null, null, null, null, null, null, null)
                .getData().get(0);
        String id = webhook.getId().toString();
        check(webhook.getStatus().equals("new_value"), "an unknown status");
        check(webhook.getRateLimit() == null, "a required object that is null");
        Node first = node.getCluster(null, null, null).getData().getNodes().get(0);
        check(first.getDiskFreeBytes() == 1L << 40, "a large integer");

        var retry = new RetryInput().jitter(new BigDecimal("0.5"));
        webhooks.changeWebhook(id, new WebhookChange().retry(retry), null, null, null, null);
        access.changeSettings(new StoreSettings().portal(new StoreSettingsPortal().name("Shop")),
                null, null, null, null);
        types.putEventType("invoice.paid", new PutEventTypeRequest().hidden(false), null, null, null, null);

        var module = new File(args[1]);
        plugins.pushPlugin("echo", module, null, null, null, null, null, null, null);
        check(plugins.pullPlugin("echo", null, null, null).length() == module.length(), "a download");

        var settings = new NewWebhook()
            .name("K\u00f6ln")
            .url(webhook.getUrl())
            .addEventsItem("invoice.paid")
            .auth(new NewWebhookAuth().type(NewWebhookAuth.TypeEnum.BASIC).username("shop").password("secret"))
            .batch(new BatchLimitsInput())
            .filter("data.total > 100")
            .putHeadersItem("X-Shop", "a")
            .method(NewWebhook.MethodEnum.PUT)
            .addPluginsItem(new PluginUseInput().name("echo"))
            .signature(new Signature().preset(Signature.PresetEnum.GITHUB))
            .signing(List.of(NewWebhook.SigningEnum.V1, NewWebhook.SigningEnum.V1A));
        Webhook full = webhooks.createWebhook(settings, null, null, null, null).getData();
        check(full.getName().equals(settings.getName()) && full.getBatch().getMaxEvents() == 100, "nested settings");

        var removal = new WebhookChange().filter("").headers(Map.of()).plugins(List.of());
        Webhook cleared = webhooks.putWebhook(full.getId().toString(), removal, null, null, null, null)
                .getData();
        check(cleared.getFilter() == null, "a removed text");
        check(cleared.getHeaders().isEmpty() && cleared.getPlugins().isEmpty(), "removed collections");

        var batch = List.of(
            new NewEvent().event("order.created").data(Map.of()).createdAt(OffsetDateTime.now()),
            new NewEvent().event("no.such_type").data(Map.of("a", 1)));
        var results = events.publishBatch(batch, null, null, null, null, null, null).getData();
        check(results.get(0).getMatched() == 1, "an accepted event of a batch");
        check(results.get(1).getError().getField().equals("event"), "a refused event of a batch");
        Event event = events.getEvent("order-790-created", null, null, null, null, null).getData();
        check(event.getData().equals(Map.of("order_id", "ord_790")), "free-form data");

        Map<String, Object> longId = Map.of("product_id", new BigDecimal("9007199254740993"));
        var exact = new NewEvent().id("long-id").event("order.created").data(longId);
        events.publishEvent(exact, null, null, null, null, null, null);
        event = events.getEvent("long-id", null, null, null, null, null).getData();
        check(event.getData().equals(longId), "a long number");

        try {
            webhooks.getWebhook("none", null, null, null);
            check(false, "a missing webhook");
        } catch (ApiException error) {
            check(Failed.fromJson(error.getResponseBody()).getError().getCode().equals("not_found"), "an error");
        }

        var since = OffsetDateTime.now(ZoneOffset.ofHours(2)).minusHours(1);
        deliveries.testWebhook(id, null, null, null, null, null);
        deliveries.getStats(id, null, since.toInstant().toString(), null, null, null, null);
        deliveries.getTotals(null, null, null, true, null, null, null);
        deliveries.listAttempts(
                id, null, null, null, null, null, null, null, null, null, null, null, null, null);
        deliveries.replayFailures(id, new ReplayFailuresRequest().since(since), null, null, null, null);
        var key = new CreateKeyRequest().name("shop").role(CreateKeyRequest.RoleEnum.PUBLISH);
        access.createKey(key, null, null, null, null);
        access.createPortalLink(new CreatePortalLinkRequest().customer("cus_456"), null, null, null, null);
        webhooks.rotateSecret(id, null, null, null, null, null, null);
        node.pauseDeliveries(null, null, null, null);

        int reads = 0;
        for (Object api : List.of(access, deliveries, events, plugins, types, webhooks)) {
            for (var method : api.getClass().getMethods()) {
                if (method.getName().matches("(get|list).*WithHttpInfo")
                    && !method.getParameters()[0].isAnnotationPresent(javax.annotation.Nonnull.class)) {
                    method.invoke(api, new Object[method.getParameterCount()]);
                    reads++;
                }
            }
        }
        check(reads >= 10, "the number of methods that read");
        webhooks.deleteWebhook(id, null, null, null, null);
    }
}
