package io.holdfast.distribution;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.networking.v1.NetworkPolicy;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.MemberConfig;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.support.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.yaml.snakeyaml.Yaml;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.JacksonAnnotationIntrospector;
import tools.jackson.databind.json.JsonMapper;

/** The files for containers in {@code config/}. */
class ManifestsTest {
    private static final Path CONFIG = Checkout.file("config");
    private static final Path LAST_RELEASE = Path.of("src", "test", "resources", "kubernetes-83765af6.yaml");

    @TempDir
    Path folder;

    @Test
    void kubernetes_knows_every_field_and_each_pod_has_its_configuration() throws Exception {
        StatefulSet set = kubernetesObject(StatefulSet.class);
        String service =
                kubernetesObjects(Service.class).getFirst().getMetadata().getName();
        Map<String, String> labels = set.getSpec().getTemplate().getMetadata().getLabels();
        List<String> pods = IntStream.range(0, set.getSpec().getReplicas())
                .mapToObj(i -> set.getMetadata().getName() + "-" + i)
                .toList();

        assertThat(set.getSpec().getServiceName()).isEqualTo(service);
        assertThat(set.getSpec().getSelector().getMatchLabels()).isEqualTo(labels);
        assertThat(kubernetesObjects(Service.class))
                .extracting(it -> it.getSpec().getSelector())
                .containsExactly(labels, labels);
        assertThat(kubernetesObject(PodDisruptionBudget.class)
                        .getSpec()
                        .getSelector()
                        .getMatchLabels())
                .isEqualTo(labels);
        assertThat(kubernetesObject(NetworkPolicy.class)
                        .getSpec()
                        .getPodSelector()
                        .getMatchLabels())
                .isEqualTo(labels);

        List<String> configured = new ArrayList<>();
        for (Map.Entry<String, String> file :
                kubernetesObject(ConfigMap.class).getData().entrySet()) {
            ServerConfig config = ConfigFile.load(Files.writeString(
                    folder.resolve(file.getKey()), file.getValue().replaceAll("/etc/holdfast/\\S+", file.getKey())));
            configured.add(config.node());
            assertThat(file.getKey()).isEqualTo(config.node() + ".yaml");
            assertThat(config.members()).extracting(MemberConfig::id).isEqualTo(pods);
            assertThat(config.members())
                    .allSatisfy(it -> assertThat(it.client().toString()).contains(it.id() + "." + service));
        }
        assertThat(configured).containsExactlyInAnyOrderElementsOf(pods);
    }

    @Test
    void the_file_can_be_applied_over_that_of_the_last_release() throws IOException {
        assertThat(fixedFields(CONFIG.resolve("kubernetes/holdfast.yaml")))
                .containsAllEntriesOf(fixedFields(LAST_RELEASE));
    }

    /** {@return the fields that Kubernetes cannot change, and the selectors that must find the running pods} */
    private static Map<String, JsonNode> fixedFields(Path file) throws IOException {
        Map<String, JsonNode> fields = new TreeMap<>();
        for (JsonNode object : documents(file)) {
            if (!object.has("spec")) {
                continue; // a ConfigMap, whose name changes with its content
            }
            String name = object.get("kind").asString() + " "
                    + object.at("/metadata/name").asString();
            for (String field : List.of(
                    "selector",
                    "podSelector",
                    "clusterIP",
                    "serviceName",
                    "podManagementPolicy",
                    "volumeClaimTemplates")) {
                fields.put(name + " " + field, object.path("spec").path(field));
            }
        }
        return fields;
    }

    private static List<JsonNode> documents(Path file) throws IOException {
        List<JsonNode> documents = new ArrayList<>();
        new Yaml().loadAll(Files.readString(file)).forEach(it -> documents.add(new ObjectMapper().valueToTree(it)));
        return documents;
    }

    @Test
    void each_container_of_compose_has_a_configuration_with_its_name() throws Exception {
        JsonNode compose = new ObjectMapper()
                .valueToTree(new Yaml().load(Files.readString(CONFIG.resolve("compose/compose.yaml"))));
        List<String> names = new ArrayList<>();
        for (Map.Entry<String, JsonNode> service : compose.get("services").properties()) {
            String name = service.getKey();
            names.add(name);
            assertThat(service.getValue().get("volumes").valueStream().map(JsonNode::asString))
                    .containsExactly("./" + name + ".yaml:/etc/holdfast/node.yaml:ro", name + ":/var/lib/holdfast");
            assertThat(ConfigFile.load(CONFIG.resolve("compose/" + name + ".yaml"))
                            .node())
                    .isEqualTo(name);
            assertThat(compose.get("volumes").has(name)).isTrue();
        }
        assertThat(ConfigFile.load(CONFIG.resolve("compose/n1.yaml")).members())
                .extracting(MemberConfig::id)
                .isEqualTo(names);
    }

    private static <T extends HasMetadata> T kubernetesObject(Class<T> type) throws IOException {
        List<T> objects = kubernetesObjects(type);
        assertThat(objects).hasSize(1);
        return objects.getFirst();
    }

    /** {@return the objects of a class} A field that Kubernetes does not know is an error. */
    private static <T extends HasMetadata> List<T> kubernetesObjects(Class<T> type) throws IOException {
        ObjectMapper strict = JsonMapper.builder()
                .enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                .annotationIntrospector(new JacksonAnnotationIntrospector() {
                    @Override
                    public Boolean hasAnySetter(MapperConfig<?> config, Annotated method) {
                        return false; // the classes keep unknown fields otherwise
                    }
                })
                .build();
        List<T> objects = new ArrayList<>();
        for (Object document : new Yaml().loadAll(Files.readString(CONFIG.resolve("kubernetes/holdfast.yaml")))) {
            JsonNode json = strict.valueToTree(document);
            if (json.get("kind").asString().equals(type.getSimpleName())) {
                T object = strict.treeToValue(json, type);
                assertThat(json.get("apiVersion").asString()).isEqualTo(HasMetadata.getApiVersion(type));
                objects.add(object);
            }
        }
        return objects;
    }
}
