package io.holdfast.server.http;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorSet;
import com.google.protobuf.DescriptorProtos.ServiceDescriptorProto;
import com.google.protobuf.DescriptorProtos.SourceCodeInfo.Location;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.GenericDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.holdfast.v1.Owner;
import io.holdfast.v1.RenewRequest;
import io.holdfast.v1.Want;
import io.holdfast.v1.WatchEvent;
import io.netty.handler.codec.http.HttpMethod;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Makes the OpenAPI document from the routes and the commented {@code .proto}. */
final class OpenApiDocument {
    private static final String JSON = "application/json";

    /**
     * Example requests by their paths, with apostrophes for quotation marks. A field with a star is required, and is a
     * parameter if the method is GET.
     */
    private static final Map<String, String> EXAMPLES = examples("""
            /v1/locks {'prefix': 'orders/', 'pageSize': 100}
            /v1/lock {*'name': 'orders/42'}
            /v1/lock/check {*'name': 'orders/42', *'token': '1835008'}
            /v1/lock/session-keys {*'name': 'orders/42', *'token': '1835008'}
            /v1/lock/wait {*'name': 'orders/42'}
            /v1/lock/history {*'name': 'orders/42'}
            /v1/lock/past-holders {*'name': 'orders/42', 'agoMs': '60000'}
            /v1/lock/acquire {*'name': 'orders/42', *'owner': OWNER, 'ttlMs': '30000'}
            /v1/lock/give-up {*'name': 'orders/42', *'owner': OWNER}
            /v1/lock/release {*'name': 'orders/42', 'owner': OWNER}
            /v1/lock/renew {*'name': 'orders/42', 'owner': OWNER}
            /v1/lock/convert {*'name': 'orders/42', *'owner': OWNER, *'mode': 'SHARED'}
            /v1/lock/proclaim {*'name': 'services/billing', *'owner': OWNER, 'value': '10.0.3.49:8080'}
            /v1/lock/hand-off {*'name': 'orders/42', *'owner': OWNER, *'to': {'id': 'worker-8'}, 'ttlMs': '30000'}
            /v1/lock/revoke {*'name': 'orders/42', *'ifToken': '1835008', 'graceMs': '30000', *'reason': 'it hangs'}
            /v1/lock/revoke-with-session {*'name': 'orders/42', *'ifToken': '1835008', 'graceMs': '30000', *'reason': 'it hangs'}
            /v1/locks/acquire {*'wants': [{'name': 'accounts/1'}, {'name': 'accounts/2'}], *'owner': OWNER}
            /v1/locks/give-up {*'names': ['accounts/1', 'accounts/2'], *'owner': OWNER}
            /v1/locks/release {*'names': ['accounts/1', 'accounts/2'], 'owner': OWNER}
            /v1/jobs {'prefix': 'reports/', 'onlyProblems': true}
            /v1/job {*'name': 'nightly-report'}
            /v1/job/report {*'name': 'nightly-report', 'ownerId': 'worker-7', 'token': '1835008', *'result': 'SUCCESS'}
            /v1/job/expect {*'name': 'nightly-report', 'expectedEveryMs': '86400000'}
            /v1/job/pause {*'name': 'nightly-report', 'durationMs': '259200000'}
            /v1/job/acknowledge {*'name': 'nightly-report'}
            /v1/job/forget {*'name': 'nightly-report'}
            /v1/sessions/renew {*'sessionIds': [SESSION]}
            /v1/session {*'sessionId': SESSION}
            /v1/session/open {*'sessionId': SESSION, 'ttlMs': '10000', 'ownerLabel': 'nightly job'}
            /v1/session/close {*'sessionId': SESSION}
            /v1/leases/renew {'holds': [{'name': 'orders/42', 'owner': OWNER}]}
            /v1/events {'prefix': 'orders/'}
            /v1/members/add {*'nodeId': 'n4', *'endpoint': 'lock-4:7401', *'raftAddress': 'lock-4:7411'}
            /v1/members/remove {*'nodeId': 'n4'}
            /v1/leadership/transfer {'nodeId': 'n2'}
            /v1/snapshot {}
            /v1/limits/set {*'name': 'LOCKS_PER_NAMESPACE', 'most': 50000}
            /v1/access/change {'setPermissions': {'name': 'shop', 'permissions': [{'permission': 'ACQUIRE'}]}}
            """);

    private static final Pattern REQUIRED = Pattern.compile("\\*\"(\\w+)\"");

    /** Comments by the full name of what they describe. */
    private final Map<String, String> comments = new HashMap<>();

    /** Answers contain all fields without presence. Requests can leave them out. */
    private final Set<Descriptor> inRequests = new HashSet<>();

    private final Map<String, ObjectNode> schemas = new TreeMap<>();

    private OpenApiDocument(FileDescriptorSet files) {
        for (FileDescriptorProto file : files.getFileList()) {
            Map<List<Integer>, String> byPath = file.getSourceCodeInfo().getLocationList().stream()
                    .filter(Location::hasLeadingComments)
                    .collect(Collectors.toMap(Location::getPathList, it -> text(it.getLeadingComments())));
            for (int i = 0; i < file.getMessageTypeCount(); i++) {
                readComments(file.getPackage(), file.getMessageType(i), List.of(4, i), byPath);
            }
            for (int i = 0; i < file.getEnumTypeCount(); i++) {
                readComments(file.getPackage(), file.getEnumType(i), List.of(5, i), byPath);
            }
            for (int i = 0; i < file.getServiceCount(); i++) {
                ServiceDescriptorProto service = file.getService(i);
                String name = file.getPackage() + "." + service.getName();
                comments.put(name, byPath.getOrDefault(List.of(6, i), ""));
                for (int j = 0; j < service.getMethodCount(); j++) {
                    comments.put(
                            name + "." + service.getMethod(j).getName(), byPath.getOrDefault(List.of(6, i, 2, j), ""));
                }
            }
        }
    }

    /**
     * Makes the document.
     *
     * @param descriptors the output of protoc with source information
     */
    static ObjectNode make(Path descriptors) throws IOException {
        return new OpenApiDocument(FileDescriptorSet.parseFrom(Files.readAllBytes(descriptors))).document();
    }

    private static Map<String, String> examples(String lines) {
        return lines.replace("OWNER", "{'id': 'worker-7'}")
                .replace("SESSION", "'Mi8Ty3mLQhaX0c5vB1kRzw=='")
                .replace('\'', '"')
                .lines()
                .map(line -> line.split(" ", 2))
                .collect(Collectors.toMap(it -> it[0], it -> it[1]));
    }

    static JsonNode example(HttpRoute route) {
        try {
            return new ObjectMapper()
                    .readTree(EXAMPLES.getOrDefault(route.path(), "{}").replace("*", ""));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static List<String> required(HttpRoute route) {
        return REQUIRED.matcher(EXAMPLES.getOrDefault(route.path(), ""))
                .results()
                .map(it -> it.group(1))
                .toList();
    }

    // ---- comments

    /** The numbers in a path are those of the fields in {@code descriptor.proto}. */
    private void readComments(
            String parent, DescriptorProto message, List<Integer> path, Map<List<Integer>, String> byPath) {
        String name = parent + "." + message.getName();
        comments.put(name, byPath.getOrDefault(path, ""));
        for (int i = 0; i < message.getFieldCount(); i++) {
            comments.put(name + "." + message.getField(i).getName(), byPath.getOrDefault(plus(path, 2, i), ""));
        }
        for (int i = 0; i < message.getNestedTypeCount(); i++) {
            readComments(name, message.getNestedType(i), plus(path, 3, i), byPath);
        }
        for (int i = 0; i < message.getEnumTypeCount(); i++) {
            readComments(name, message.getEnumType(i), plus(path, 4, i), byPath);
        }
    }

    private void readComments(
            String parent, EnumDescriptorProto type, List<Integer> path, Map<List<Integer>, String> byPath) {
        String name = parent + "." + type.getName();
        comments.put(name, byPath.getOrDefault(path, ""));
        for (int i = 0; i < type.getValueCount(); i++) {
            comments.put(name + "." + type.getValue(i).getName(), byPath.getOrDefault(plus(path, 2, i), ""));
        }
    }

    private static List<Integer> plus(List<Integer> path, int field, int index) {
        List<Integer> longer = new ArrayList<>(path);
        longer.add(field);
        longer.add(index);
        return longer;
    }

    private static String text(String comment) {
        return comment.strip().replaceAll("\n ?(?!\n)", " ").replaceAll(" ?\n ?", "\n\n");
    }

    private String comment(GenericDescriptor of) {
        return comments.getOrDefault(of.getFullName(), "");
    }

    private static void describe(ObjectNode node, String text) {
        if (!text.isEmpty()) {
            node.put("description", text);
        }
    }

    // ---- paths

    private ObjectNode document() {
        ObjectNode document = JsonNodeFactory.instance.objectNode();
        document.put("openapi", "3.1.0");
        document.putObject("info")
                .put("title", "Holdfast")
                .put("version", "1")
                .put(
                        "description",
                        "The HTTP API of a lock store. Every node accepts every request. A refusal that is part of the"
                                + " lock model, such as a lock that another owner holds, has status 409. 64-bit"
                                + " numbers are strings. docs/developers/http.md explains the API with examples.")
                .putObject("license")
                .put("name", "Apache-2.0")
                .put("identifier", "Apache-2.0");
        document.putArray("servers").addObject().put("url", "/");
        ArrayNode security = document.putArray("security");
        security.addObject();
        security.addObject().putArray("accessToken");
        HttpRoute.ALL.stream()
                .filter(route -> route.method().equals(HttpMethod.POST))
                .forEach(route -> markRequest(route.request().getDescriptorForType()));
        ObjectNode paths = document.putObject("paths");
        for (HttpRoute route : HttpRoute.ALL) {
            addRoute(
                    paths.putObject(route.path())
                            .putObject(route.method().name().toLowerCase(Locale.ROOT)),
                    route);
        }
        addStatusPages(paths);
        schemas.put("ProblemDetails", problemDetails());
        ObjectNode components = document.putObject("components");
        ObjectNode all = components.putObject("schemas");
        schemas.forEach(all::set);
        components
                .putObject("securitySchemes")
                .putObject("accessToken")
                .put("type", "http")
                .put("scheme", "bearer")
                .put("description", "Needed if the cluster requires credentials; see docs/operators/security.md.");
        return document;
    }

    private void markRequest(Descriptor message) {
        if (inRequests.add(message)) {
            message.getFields().stream()
                    .filter(field -> field.getJavaType() == FieldDescriptor.JavaType.MESSAGE)
                    .forEach(field -> markRequest(field.getMessageType()));
        }
    }

    private void addRoute(ObjectNode operation, HttpRoute route) {
        String method = Objects.requireNonNull(route.rpc().getBareMethodName());
        String service = Objects.requireNonNull(route.rpc().getServiceName());
        Descriptor request = route.request().getDescriptorForType();
        operation.put("operationId", method.substring(0, 1).toLowerCase(Locale.ROOT) + method.substring(1));
        operation.putArray("tags").add(service.replaceAll(".*\\.|Service", ""));
        String comment = Objects.requireNonNull(comments.get(service + "." + method));
        operation.put("summary", comment.replaceFirst("(?s)[.:]( .*|\n.*)?$", ""));
        describe(operation, comment);
        ArrayNode parameters = operation.putArray("parameters");
        if (route.method().equals(HttpMethod.GET)) {
            request.getFields().forEach(field -> addParameter(parameters, "", field));
            for (JsonNode parameter : parameters) {
                String name = parameter.get("name").asText();
                if (required(route).contains(name)) {
                    ((ObjectNode) parameter).put("required", true);
                }
                if (example(route).has(name)) {
                    ((ObjectNode) parameter).set("example", example(route).get(name));
                }
            }
        } else {
            if (request.findFieldByName("tag") != null) {
                parameters
                        .addObject()
                        .put("name", "Idempotency-Key")
                        .put("in", "header")
                        .put(
                                "description",
                                "Any text. All requests with the same key, owner and lock have one effect. Used if the"
                                        + " request has no tag. The response contains the key, also if the server has"
                                        + " made it.")
                        .putObject("schema")
                        .put("type", "string");
            }
            ObjectNode body = operation.putObject("requestBody").put("required", true);
            ObjectNode content = body.putObject("content").putObject(JSON);
            content.set("schema", reference(request));
            content.set("example", example(route));
            ObjectNode schema = Objects.requireNonNull(schemas.get(request.getName()));
            // Two routes can have the same message.
            for (String name : required(route)) {
                ArrayNode names = schema.withArrayProperty("required");
                if (names.valueStream().noneMatch(it -> it.asText().equals(name))) {
                    names.add(name);
                }
            }
        }
        ObjectNode responses = operation.putObject("responses");
        ObjectNode ok = responses.putObject("200").put("description", "The answer.");
        switch (route.path()) {
            case "/v1/events" -> {
                ok.put(
                        "description",
                        "Server-sent events. The data of the types lock and session is a WatchEvent, that of error are"
                                + " ProblemDetails, and that of progress is an object with completeTo. To resume a"
                                + " stream, send the last id in the header Last-Event-ID.");
                ok.putObject("content")
                        .putObject("text/event-stream")
                        .putObject("schema")
                        .put("type", "string");
                reference(WatchEvent.getDescriptor());
                parameters
                        .addObject()
                        .put("name", "Last-Event-ID")
                        .put("in", "header")
                        .put("description", "The id of the last event that the client has received.")
                        .putObject("schema")
                        .put("type", "string");
            }
            case "/v1/backup" -> {
                ok.put("description", "The backup file. The connection breaks off if it is not complete.");
                ok.putObject("content")
                        .putObject("application/octet-stream")
                        .putObject("schema")
                        .put("type", "string")
                        .put("format", "binary");
            }
            default -> ok.putObject("content").putObject(JSON).set("schema", reference(response(route)));
        }
        if (canBeRefused(route)) {
            addProblem(responses, "409", "A refusal. The field answer has the form of the response with status 200.");
        }
        addProblem(responses, "default", "An error.");
    }

    private static void addProblem(ObjectNode responses, String status, String description) {
        responses
                .putObject(status)
                .put("description", description)
                .putObject("content")
                .putObject(ProblemDetails.CONTENT_TYPE)
                .putObject("schema")
                .put("$ref", "#/components/schemas/ProblemDetails");
    }

    private static boolean canBeRefused(HttpRoute route) {
        boolean hasResult = response(route).getRealOneofs().stream()
                .anyMatch(it -> it.getName().equals("result"));
        return route.path().endsWith("/renew") || (hasResult && !route.path().endsWith("/give-up"));
    }

    private static Descriptor response(HttpRoute route) {
        PrototypeMarshaller<?> marshaller = (PrototypeMarshaller<?>) route.rpc().getResponseMarshaller();
        return ((Message) Objects.requireNonNull(marshaller.getMessagePrototype())).getDescriptorForType();
    }

    private void addParameter(ArrayNode parameters, String prefix, FieldDescriptor field) {
        String name = prefix + field.getJsonName();
        if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
            field.getMessageType().getFields().forEach(inner -> addParameter(parameters, name + ".", inner));
            return;
        }
        ObjectNode parameter = parameters.addObject().put("name", name).put("in", "query");
        describe(parameter, comment(field));
        parameter.set("schema", schema(field));
    }

    private static void addStatusPages(ObjectNode paths) {
        Map<String, String> pages = new TreeMap<>(Map.of(
                "/metrics", "Metrics in the text format of Prometheus.",
                "/readyz", "The health of the node. Status 503 if the node cannot serve requests.",
                "/livez", "The health of the node, always with status 200."));
        pages.forEach((path, description) -> {
            ObjectNode operation = paths.putObject(path).putObject("get").put("operationId", path.substring(1));
            operation.putArray("tags").add("Monitoring");
            operation.put("summary", description.replaceFirst("\\..*", ""));
            operation.put("description", description);
            ObjectNode ok = operation.putObject("responses").putObject("200").put("description", "The page.");
            ok.putObject("content")
                    .putObject(path.equals("/metrics") ? "text/plain" : JSON)
                    .putObject("schema")
                    .put("type", path.equals("/metrics") ? "string" : "object");
        });
    }

    // ---- schemas

    private static ObjectNode problemDetails() {
        ObjectNode schema = JsonNodeFactory.instance
                .objectNode()
                .put("type", "object")
                .put("description", "An error in the form of RFC 9457.");
        ObjectNode properties = schema.putObject("properties");
        properties.putObject("type").put("type", "string").put("format", "uri-reference");
        properties.putObject("title").put("type", "string");
        properties.putObject("status").put("type", "integer").put("format", "int32");
        properties.putObject("detail").put("type", "string").put("description", "What is wrong, for people.");
        properties
                .putObject("reason")
                .put("type", "string")
                .put("description", "The name of the error, for programs; see docs/developers/http.md.");
        properties
                .putObject("mayHaveHappened")
                .put("type", "boolean")
                .put("description", "Whether the request may have had an effect.");
        properties
                .putObject("canRetry")
                .put("type", "boolean")
                .put("description", "Whether the same request can succeed later, or at another node.");
        ObjectNode violation = properties
                .putObject("violations")
                .put("type", "array")
                .put("description", "The invalid fields.")
                .putObject("items")
                .put("type", "object");
        violation.putObject("properties").putObject("field").put("type", "string");
        violation.withObject("/properties").putObject("message").put("type", "string");
        properties
                .putObject("metadata")
                .put("type", "object")
                .putObject("additionalProperties")
                .put("type", "string");
        ArrayNode required = schema.putArray("required");
        properties.fieldNames().forEachRemaining(required::add);
        properties
                .putObject("answer")
                .put("type", "object")
                .put("description", "For a refusal of the lock model: the response, with the details of the refusal.");
        return schema;
    }

    /** {@return a reference to the schema of a message or enum, which is added if it is new} */
    private ObjectNode reference(GenericDescriptor type) {
        String name = type.getFullName()
                .substring(type.getFile().getPackage().length() + 1)
                .replace(".", "");
        if (!schemas.containsKey(name)) {
            ObjectNode schema = JsonNodeFactory.instance.objectNode();
            schemas.put(name, schema);
            if (type instanceof Descriptor message) {
                fill(schema, message);
            } else {
                fill(schema, (EnumDescriptor) type);
            }
        }
        return JsonNodeFactory.instance.objectNode().put("$ref", "#/components/schemas/" + name);
    }

    private void fill(ObjectNode schema, Descriptor message) {
        schema.put("type", "object");
        StringBuilder description = new StringBuilder(comment(message));
        for (OneofDescriptor choice : message.getRealOneofs()) {
            description
                    .append(description.isEmpty() ? "" : " ")
                    .append("Contains at most one of ")
                    .append(choice.getFields().stream()
                            .map(FieldDescriptor::getJsonName)
                            .collect(Collectors.joining(", ")))
                    .append('.');
        }
        describe(schema, description.toString());
        if (message.getFields().isEmpty()) {
            return;
        }
        ObjectNode properties = schema.putObject("properties");
        ArrayNode required = JsonNodeFactory.instance.arrayNode();
        for (FieldDescriptor field : message.getFields()) {
            ObjectNode property = schema(field);
            describe(property, comment(field));
            properties.set(field.getJsonName(), property);
            if (!field.hasPresence() && !inRequests.contains(message)) {
                required.add(field.getJsonName());
            }
        }
        if (message.equals(RenewRequest.getDescriptor())) {
            properties.set("owner", reference(Owner.getDescriptor()).put("description", "Instead of ownerId."));
        }
        if (message.equals(Want.getDescriptor())) {
            required.add("name");
        }
        if (!required.isEmpty()) {
            schema.set("required", required);
        }
    }

    private void fill(ObjectNode schema, EnumDescriptor type) {
        schema.put("type", "string");
        ArrayNode values = schema.putArray("enum");
        StringBuilder description = new StringBuilder(comment(type));
        type.getValues().forEach(value -> {
            values.add(value.getName());
            if (!comment(value).isEmpty()) {
                description
                        .append(description.isEmpty() ? "" : "\n")
                        .append("- ")
                        .append(value.getName())
                        .append(": ")
                        .append(comment(value));
            }
        });
        describe(schema, description.toString());
    }

    private ObjectNode schema(FieldDescriptor field) {
        ObjectNode one = JsonNodeFactory.instance.objectNode();
        switch (field.getJavaType()) {
            case INT -> one.put("type", "integer").put("format", "int32");
            case LONG -> one.put("type", "string").put("format", "int64");
            case BOOLEAN -> one.put("type", "boolean");
            case STRING -> one.put("type", "string");
            case BYTE_STRING -> one.put("type", "string").put("contentEncoding", "base64");
            case ENUM -> one = reference(field.getEnumType());
            case MESSAGE -> one = reference(field.getMessageType());
            case FLOAT, DOUBLE -> throw new IllegalArgumentException(field + " needs a schema");
        }
        if (!field.isRepeated()) {
            return one;
        }
        ObjectNode array = JsonNodeFactory.instance.objectNode().put("type", "array");
        array.set("items", one);
        return array;
    }
}
